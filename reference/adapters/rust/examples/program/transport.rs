//! Stands for the transport of your program: Noise XX, with each message behind its length. It knows no adapter.
use std::cell::RefCell;
use std::io::{Error, Result};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

const PATTERN: &str = "Noise_XX_25519_ChaChaPoly_BLAKE2s";
const OVERHEAD_MAX: usize = 96;

pub async fn read_frame(socket: &mut (impl AsyncRead + Unpin)) -> Result<Vec<u8>> {
    let mut frame = vec![0; socket.read_u16().await?.into()];
    socket.read_exact(&mut frame).await?;
    Ok(frame)
}

pub async fn write_frame(socket: &mut (impl AsyncWrite + Unpin), frame: &[u8]) -> Result<()> {
    let len = u16::try_from(frame.len()).map_err(Error::other)?;
    socket.write_all(&[&len.to_be_bytes(), frame].concat()).await
}

fn convert(error: snow::Error) -> Error {
    Error::other(error.to_string())
}

pub struct Channel(RefCell<snow::TransportState>);

impl Channel {
    /// The handshake succeeds if both nodes name the same network. The keys are for tests only.
    pub async fn open(
        socket: &mut (impl AsyncRead + AsyncWrite + Unpin),
        network: &str,
        me: usize,
        dials: bool,
    ) -> Result<Self> {
        let key = [me as u8 + 1; 32];
        let builder = snow::Builder::new(PATTERN.parse().map_err(convert)?).local_private_key(&key).map_err(convert)?;
        let builder = builder.prologue(network.as_bytes()).map_err(convert)?;
        let mut noise = if dials { builder.build_initiator() } else { builder.build_responder() }.map_err(convert)?;
        let mut buffer = [0; OVERHEAD_MAX];
        while !noise.is_handshake_finished() {
            if noise.is_my_turn() {
                let len = noise.write_message(&[], &mut buffer).map_err(convert)?;
                write_frame(socket, &buffer[..len]).await?;
            } else {
                noise.read_message(&read_frame(socket).await?, &mut buffer).map_err(convert)?;
            }
        }
        Ok(Self(noise.into_transport_mode().map_err(convert)?.into()))
    }

    pub async fn receive(&self, socket: &mut (impl AsyncRead + Unpin)) -> Result<Vec<u8>> {
        let frame = read_frame(socket).await?;
        let mut message = vec![0; frame.len()];
        let len = self.0.borrow_mut().read_message(&frame, &mut message).map_err(convert)?;
        message.truncate(len);
        Ok(message)
    }

    pub async fn send(&self, socket: &mut (impl AsyncWrite + Unpin), message: &[u8]) -> Result<()> {
        let mut frame = vec![0; message.len() + OVERHEAD_MAX];
        let len = self.0.borrow_mut().write_message(message, &mut frame).map_err(convert)?;
        write_frame(socket, &frame[..len]).await
    }
}
