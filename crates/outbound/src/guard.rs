//! Which addresses a tenant's URL may not reach. Private ranges are allowed, because Services live there.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use futures::FutureExt;
use http::Uri;
use url::{Host, Url};

use crate::client::Client;
use crate::error::Error;

/// Makes `client` refuse forbidden addresses that are written in the URL. Those never reach a resolver.
pub(crate) fn literals(client: Client) -> Client {
    Client::from_fn(move |request| match literal(request.uri()).filter(|ip| is_forbidden(*ip)) {
        Some(ip) => futures::future::err(Error::Forbidden(ip)).boxed(),
        None => client.start(request),
    })
}

/// Checks a resolver's answer. The connection uses these very addresses, so DNS cannot change in between.
pub(crate) fn resolved(addresses: Vec<SocketAddr>) -> Result<Vec<SocketAddr>, Error> {
    match addresses.iter().find(|address| is_forbidden(address.ip())) {
        Some(address) => Err(Error::Forbidden(address.ip())),
        None => Ok(addresses),
    }
}

/// The host, if it is an IP address. Uses the transport's parser, which also reads octal and hexadecimal.
pub(crate) fn literal(uri: &Uri) -> Option<IpAddr> {
    match Url::parse(&uri.to_string()).ok()?.host()? {
        Host::Ipv4(ip) => Some(ip.into()),
        Host::Ipv6(ip) => Some(ip.into()),
        Host::Domain(_) => None,
    }
}

fn is_forbidden(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => match ip.octets() {
            // The metadata services of Alibaba, Azure and Oracle that are not link-local.
            [100, 100, 100, 200] | [168, 63, 129, 16] | [192, 0, 0, 192] => true,
            [0, ..] => true,
            _ => ip.is_loopback() || ip.is_link_local() || ip.is_multicast() || ip.is_broadcast(),
        },
        IpAddr::V6(ip) => match ip.segments() {
            // IPv4 inside IPv6: compatible (which covers `::` and `::1`), mapped, NAT64 and 6to4.
            [0, 0, 0, 0, 0, 0 | 0xffff, high, low]
            | [0x64, 0xff9b, .., high, low]
            | [0x2002, high, low, ..] => {
                is_forbidden(Ipv4Addr::from(u32::from(high) << 16 | u32::from(low)).into())
            }
            // The metadata services of AWS, Google and Oracle.
            [0xfd00, 0xec2, 0, ..] | [0xfd20, 0xce, 0, ..] | [0xfd00, 0xc1, 0, ..] => true,
            _ => ip.is_unicast_link_local() || ip.is_multicast(),
        },
    }
}

/// These tests have no network transport, so even a broken guard cannot make them connect.
#[cfg(test)]
mod tests {
    use super::*;

    const FORBIDDEN: &str = "127.0.0.1 127.8.9.1 0.0.0.0 169.254.169.254 169.254.170.2 \
        100.100.100.200 168.63.129.16 192.0.0.192 224.0.0.1 255.255.255.255 [::] [::1] [fe80::1] \
        [ff02::1] [fd00:ec2::254] [fd20:ce::254] [::ffff:169.254.169.254] [64:ff9b::a9fe:a9fe] \
        [2002:7f00:1::]";
    const ALLOWED: &str =
        "10.96.0.7 100.64.0.1 192.0.2.1 [fd12::1] [2001:db8::1] [::ffff:10.0.0.1]";

    #[test]
    fn one_forbidden_address_refuses_the_whole_name() {
        let address = |host: &str| format!("{host}:80").parse::<SocketAddr>().unwrap();
        let allowed: Vec<_> = ALLOWED.split(' ').map(address).collect();
        assert_eq!(resolved(allowed.clone()).as_ref(), Ok(&allowed));
        for bad in FORBIDDEN.split(' ').map(address) {
            assert_eq!(resolved(vec![allowed[0], bad]), Err(Error::Forbidden(bad.ip())));
        }
    }

    #[tokio::test]
    async fn an_address_in_the_url_is_refused_however_it_is_spelled() {
        let client = literals(Client::over(axum::Router::new()));
        let spellings = "2852039166 0xa9fea9fe 0251.0376.0251.0376 127.1 127.0.0.1. user@127.0.0.1";
        for (hosts, refused) in [(FORBIDDEN, true), (spellings, true), (ALLOWED, false)] {
            for host in hosts.split(' ') {
                let request = http::Request::get(format!("http://{host}/")).body("".into());
                let result = client.start(request.unwrap()).await;
                assert_eq!(matches!(result, Err(Error::Forbidden(_))), refused, "{host}");
            }
        }
    }
}
