//! Verifies JSON Web Tokens, with ring as jsonwebtoken's crypto provider.

use std::time::Duration;

use jsonwebtoken::crypto::{CryptoProvider, JwtVerifier, KeyUtils};
use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::signature::{self, Verifier};
use jsonwebtoken::{Algorithm, AlgorithmFamily, DecodingKey, DecodingKeyKind, Validation};
use release::model::Moment;
use ring::signature::{
    ECDSA_P256_SHA256_FIXED, ED25519, RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents,
    UnparsedPublicKey,
};
use serde_json::Value;

use super::settings::IssuerSettings;

/// How far the issuer's clock may be from ours.
const LEEWAY: Duration = Duration::from_secs(60);

static RING: CryptoProvider = CryptoProvider {
    signer_factory: |_, _| Err(ErrorKind::InvalidAlgorithm.into()),
    verifier_factory: |algorithm, key| Ok(Box::new(RingVerifier(*algorithm, key.clone()))),
    key_utils: KeyUtils::new_unimplemented(),
};

struct RingVerifier(Algorithm, DecodingKey);

impl JwtVerifier for RingVerifier {
    fn algorithm(&self) -> Algorithm {
        self.0
    }
}

impl Verifier<Vec<u8>> for RingVerifier {
    fn verify(&self, message: &[u8], signature: &Vec<u8>) -> Result<(), signature::Error> {
        let verified = match (self.0, self.1.kind()) {
            (Algorithm::RS256, DecodingKeyKind::RsaModulusExponent { n, e }) => {
                // Some issuers publish the modulus with a sign byte, which ring refuses.
                let key = RsaPublicKeyComponents { n: n.strip_prefix(&[0]).unwrap_or(n), e };
                key.verify(&RSA_PKCS1_2048_8192_SHA256, message, signature)
            }
            (Algorithm::ES256, DecodingKeyKind::SecretOrDer(key)) => {
                UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, key).verify(message, signature)
            }
            (Algorithm::EdDSA, DecodingKeyKind::SecretOrDer(key)) => {
                UnparsedPublicKey::new(&ED25519, key).verify(message, signature)
            }
            _ => Err(ring::error::Unspecified),
        };
        verified.map_err(|_| signature::Error::new())
    }
}

/// The time in a claim such as `exp`.
pub(super) fn time(claim: &Value) -> Option<Moment> {
    claim.as_f64().map(|seconds| Moment::from_millis((seconds * 1000.0) as i64))
}

/// Returns the claims of a valid token, or why it is invalid.
pub(super) fn verify(
    token: &str,
    key: &DecodingKey,
    issuer: &IssuerSettings,
    now: Moment,
) -> Result<Value, String> {
    // This fails only if the provider is installed already.
    let _ = RING.install_default();
    // The key decides the algorithm, never the token.
    let mut validation = Validation::new(match key.family() {
        AlgorithmFamily::Rsa => Algorithm::RS256,
        AlgorithmFamily::Ec => Algorithm::ES256,
        AlgorithmFamily::Ed => Algorithm::EdDSA,
        _ => return Err("its key is not a public key".to_owned()),
    });
    validation.set_issuer(&[&issuer.url]);
    validation.set_audience(&[&issuer.audience]);
    validation.set_required_spec_claims(&["iss", "aud", "sub", "exp"]);
    // The library would read the wall clock.
    (validation.validate_exp, validation.validate_nbf) = (false, false);
    let claims: Value = jsonwebtoken::decode(token, key, &validation)
        .map_err(|error| match error.kind() {
            ErrorKind::InvalidAudience => format!("its audience is not {}", issuer.audience),
            ErrorKind::InvalidAlgorithm => "it is not signed with RS256, ES256 or EdDSA".to_owned(),
            ErrorKind::InvalidSignature => "its signature is wrong".to_owned(),
            ErrorKind::MissingRequiredClaim(claim) => format!("it has no claim {claim}"),
            _ => "it is malformed".to_owned(),
        })?
        .claims;
    if time(&claims["exp"]).is_none_or(|end| end + LEEWAY <= now) {
        return Err("it has expired".to_owned());
    }
    if time(&claims["nbf"]).is_some_and(|start| start > now + LEEWAY) {
        return Err("it is not valid yet".to_owned());
    }
    Ok(claims)
}

/// The sign-in tests cover ES256 and the claims.
#[cfg(test)]
mod tests {
    use base64::prelude::*;
    use ring::signature::{Ed25519KeyPair, KeyPair};

    use super::*;

    // Made by OpenSSL with a discarded key, because ring can't generate RSA keys.
    const MODULUS: &str = "\
        kx37gFiypSn_aeVnOQR8qpV3kCDSUJQzheNkbR4mPz0MAGdSWvVvKXzLIujbi7DIihJAmqkJf7EmRwNCvoHsnBsJ\
        mbortdQJgk5IFkMLgv1bRrg5aTSixVa7NaxvfVVGb7KJL0IeCAwLy15hopiDz0iTxybvupUiUVO_VZtlvjdz3Lxb\
        2wBTP1zH6QBMe6a5gewuJ9v1YEc52JPGsW-wP0zolw_66v9ibr0NnJ7IpamCpBIak98sTESyxPVtjuDDZMxNW2De\
        Q2q5EzqINrOhLY6gxZRt30tcEZMpisuPm8Z-BEhXMszFPwe_qlegZdcvmIGSwjKZ0m6gQ6LUe6Bt1Q";
    const SIGNATURE: &str = "\
        AoiRUVg-klxOqhKdNrGPuZ-7u_bN1NMJcin6kDMDKrx2NynCb5s4fAZnbtGlKoYri5JRBhbYoCHmopymZ3nAKRg_\
        4dqWVOFBYY8kV9KP5k_CS-yvLnPYwyZnpN1CEOEXb0BTdlgpbaRjCycJbykAhq5wTogsbnM2gGJDPmGOWFcEtn1i\
        rD6ao4vVRVyjziSH3I7h5XedmaO8y7zypylV2uo6_KRuBbiioXdGdyIuEP2gwRxj3SLlBYk0AM8cMS75n6cIs93j\
        Y1sVKwIkTsRmd1bMBeq6pmldaQwmQw3quVc_rEuskgoYEIJxo36UBB_XWFxmFjz58H1FQUlIDQDJNw";

    #[test]
    fn a_signature_fits_only_its_message() {
        let rsa = DecodingKey::from_rsa_components(MODULUS, "AQAB").unwrap();
        let pair = Ed25519KeyPair::from_seed_unchecked(&[7; 32]).unwrap();
        let edwards = DecodingKey::from_ed_der(pair.public_key().as_ref());
        for (verifier, signature) in [
            (
                RingVerifier(Algorithm::RS256, rsa),
                BASE64_URL_SAFE_NO_PAD.decode(SIGNATURE).unwrap(),
            ),
            (RingVerifier(Algorithm::EdDSA, edwards), pair.sign(b"signed").as_ref().to_vec()),
        ] {
            assert!(verifier.verify(b"signed", &signature).is_ok());
            assert!(verifier.verify(b"forged", &signature).is_err());
        }
    }
}
