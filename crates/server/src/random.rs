//! Random ids and secrets.

use release::ids::{derived_uuid, hex};
use release::model::Moment;
use ring::rand::{SecureRandom, SystemRandom};

/// A random id that sorts by time.
pub(crate) fn uuid_v7(time: Moment) -> String {
    derived_uuid(time, &random_hex(16))
}

pub(crate) fn random_hex(bytes: usize) -> String {
    let mut random = vec![0; bytes];
    SystemRandom::new().fill(&mut random).expect("the system has random numbers");
    hex(&random)
}
