//! A client of the proxy that keeps its connection, never tries twice, and counts what it gets.

use super::PROXY;
use super::grpc::Channel;
use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Request {
    path: &'static str,
    /// Whether it has the header that steps match.
    is_tester: bool,
    /// Where it must arrive in every version: the workload, its port, and the header `x-role` there.
    pub(super) workload: &'static str,
    port: u16,
    role: &'static str,
}

/// The role that every request claims.
const CLAIMED: &str = "admin";

pub(super) const ANYONE: Request =
    Request { path: "/", is_tester: false, workload: "web", port: 8080, role: CLAIMED };
pub(super) const TESTER: Request = ANYONE.of_tester();
pub(super) const ENCRYPTED: Request = Request { port: 8443, ..ANYONE };
pub(super) const ADMIN: Request = Request { path: "/admin", port: 8081, ..ANYONE };
pub(super) const API: Request = Request { path: "/api/items", role: "guest", ..ANYONE };
pub(super) const ORDERS: Request = Request { path: "/api/orders", ..API };
pub(super) const CART: Request = Request { path: "/cart", workload: "cart", ..ANYONE };
pub(super) const EXPORT: Request = Request { path: "/?format=json", ..CART };

/// A request for one of these ports is a gRPC call.
pub(super) const GRPC_PORTS: [u16; 2] = [9090, 9091];
pub(super) const CALL: Request = Request { path: "/shop.Cart/List", port: 9090, ..ANYONE };
pub(super) const CHECKOUT: Request = Request { path: "/shop.Cart/Checkout", ..CALL };
pub(super) const AUDIT: Request = Request { path: "/shop.Audit/List", port: 9091, ..ANYONE };

impl Request {
    pub(super) const fn of_tester(self) -> Self {
        Self { is_tester: true, ..self }
    }

    /// The version in a Pod's answer, if nothing else about it is different.
    fn version(self, answer: &str) -> io::Result<String> {
        let place = format!(" {}:{} {}", self.workload, self.port, self.role);
        let astray = || io::Error::other(format!("it arrived as {answer}"));
        answer.strip_suffix(&place).map(str::to_owned).ok_or_else(astray)
    }
}

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{}{}", self.path, if self.is_tester { " (tester)" } else { "" }))
    }
}

pub(super) struct Client {
    host: String,
    connection: Option<BufReader<TcpStream>>,
    channel: Option<Channel>,
    /// How many requests each version has answered.
    pub(super) answers: BTreeMap<(Request, String), u32>,
    pub(super) failures: u32,
}

impl Client {
    pub(super) fn new(namespace: &str) -> Self {
        let host = format!("{namespace}.test");
        Self { host, connection: None, channel: None, answers: BTreeMap::new(), failures: 0 }
    }

    /// Returns the version that answered.
    pub(super) fn get(&mut self, request: Request) -> io::Result<String> {
        let is_call = GRPC_PORTS.contains(&request.port);
        let answer = if is_call { self.call(request) } else { self.exchange(request) };
        let result = answer.and_then(|answer| request.version(&answer));
        match &result {
            Ok(tag) => *self.answers.entry((request, tag.clone())).or_default() += 1,
            Err(_) => self.failures += 1,
        }
        result
    }

    fn call(&mut self, request: Request) -> io::Result<String> {
        let mut channel = self.channel.take().map_or_else(Channel::open, Ok)?;
        let mut metadata = vec![("x-role", CLAIMED)];
        metadata.extend(request.is_tester.then_some(("x-tester", "yes")));
        let answer =
            channel.call(&format!("http://grpc.{}{}", self.host, request.path), &metadata)?;
        self.channel = Some(channel);
        Ok(answer)
    }

    fn exchange(&mut self, request: Request) -> io::Result<String> {
        let connect = || TcpStream::connect(PROXY).map(BufReader::new);
        let mut connection = self.connection.take().map_or_else(connect, Ok)?;
        connection.get_ref().set_read_timeout(Some(Duration::from_secs(30)))?;
        let header = if request.is_tester { "x-tester: yes\r\n" } else { "" };
        let (path, host) = (request.path, &self.host);
        let text =
            format!("GET {path} HTTP/1.1\r\nHost: {host}\r\nx-role: {CLAIMED}\r\n{header}\r\n");
        connection.get_mut().write_all(text.as_bytes())?;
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
