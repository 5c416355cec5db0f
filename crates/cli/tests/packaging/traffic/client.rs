//! A client of the proxy that keeps its connection, never tries twice, and counts what it gets.

use super::PROXY;
use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Sender {
    Anyone,
    /// Has the header that the first step matches.
    Tester,
}

pub(super) struct Client {
    host: String,
    connection: Option<BufReader<TcpStream>>,
    /// How many requests each version has answered.
    pub(super) answers: BTreeMap<(Sender, String), u32>,
    pub(super) failures: u32,
}

impl Client {
    pub(super) fn new(namespace: &str) -> Self {
        let host = format!("{namespace}.test");
        Self { host, connection: None, answers: BTreeMap::new(), failures: 0 }
    }

    /// Returns the version that answered.
    pub(super) fn get(&mut self, sender: Sender) -> io::Result<String> {
        let result = self.exchange(sender);
        match &result {
            Ok(tag) => *self.answers.entry((sender, tag.clone())).or_default() += 1,
            Err(_) => self.failures += 1,
        }
        result
    }

    fn exchange(&mut self, sender: Sender) -> io::Result<String> {
        let connect = || TcpStream::connect(PROXY).map(BufReader::new);
        let mut connection = self.connection.take().map_or_else(connect, Ok)?;
        connection.get_ref().set_read_timeout(Some(Duration::from_secs(30)))?;
        let header = if sender == Sender::Tester { "x-tester: yes\r\n" } else { "" };
        let request = format!("GET / HTTP/1.1\r\nHost: {}\r\n{header}\r\n", self.host);
        connection.get_mut().write_all(request.as_bytes())?;
        let lines = (&mut connection).lines();
        let head = lines.take_while(|line| !line.as_ref().is_ok_and(String::is_empty));
        let head = head.collect::<io::Result<Vec<_>>>()?;
        let status = head.first().ok_or(io::ErrorKind::UnexpectedEof)?;
        let length = head.iter().find_map(|it| it.strip_prefix("Content-Length: ")?.parse().ok());
        let (Some(length), "HTTP/1.1 200 OK") = (length, status.as_str()) else {
            return Err(io::Error::other(status.clone()));
        };
        let mut body = vec![0; length];
        connection.read_exact(&mut body)?;
        self.connection = Some(connection);
        String::from_utf8(body).map_err(io::Error::other)
    }
}
