using System.Buffers.Binary;

namespace Quorate.Runtime.Recorder;

/// <summary>
/// Masks the credentials of auth and SASL packets in the recorded copy of one client's stream, and keeps their lengths
/// (docs/internals/decisions/0011). A frame may arrive in any number of pieces. The first frame is a handshake or a four-letter word, and
/// has no credentials.
/// </summary>
internal struct PasswordMask
{
    private const int Auth = 100;
    private const int Sasl = 102;
    private const byte MaskByte = (byte)'*';

    /// <summary>The size of a frame's header: length, xid and operation.</summary>
    private const int HeadBytes = 12;

    private bool _handshaken;
    private bool _lost;
    private int _length;
    private int _at;
    private int _operation;
    private int _proofAt;
    private uint _number; // the four bytes that were read last, big-endian

    /// <summary>Creates a mask at the start of a frame, before or after the handshake.</summary>
    public static PasswordMask At(bool handshaken) => new() { _handshaken = handshaken };

    public void Apply(Span<byte> bytes)
    {
        for (int i = 0; i < bytes.Length && !_lost; )
        {
            if (_at == 0 && TryPass(bytes[i..], out int frame))
                i += frame;
            else if (_at < HeadBytes || (_operation is Auth or Sasl && _at < _proofAt))
                Head(bytes[i++]);
            else
            {
                int rest = Math.Min(_length + 4 - _at, bytes.Length - i);
                if (_handshaken && _operation is Auth or Sasl)
                    bytes.Slice(i, rest).Fill(MaskByte);
                i += rest;
                _at += rest;
            }
            if (_at >= 4 && _at == _length + 4)
                Next();
        }
    }

    /// <summary>Skips a complete frame without credentials, which is the common case.</summary>
    private readonly bool TryPass(ReadOnlySpan<byte> bytes, out int frame)
    {
        frame = 0;
        if (!_handshaken || bytes.Length < HeadBytes)
            return false;
        int length = BinaryPrimitives.ReadInt32BigEndian(bytes);
        if (
            length < HeadBytes - 4
            || length > bytes.Length - 4
            || BinaryPrimitives.ReadInt32BigEndian(bytes[(HeadBytes - 4)..]) is Auth or Sasl
        )
            return false;
        frame = length + 4;
        return true;
    }

    private void Next()
    {
        _handshaken = true;
        _at = _operation = _proofAt = _length = 0;
    }

    private void Head(byte value)
    {
        _number = (_number << 8) | value;
        _at++;
        switch (_at)
        {
            case 4:
                _length = (int)_number;
                // This is not a frame length: it is a four-letter word, or invalid input that closes the connection.
                _lost = _length is < 8 or > 64 * 1024 * 1024;
                break;
            case HeadBytes:
                _operation = _handshaken ? (int)_number : 0;
                // Auth: a type, the scheme's length and the scheme, the proof's length and the proof. SASL: the token's length and the token.
                _proofAt = _operation == Auth ? HeadBytes + 8 : HeadBytes + 4;
                break;
            case HeadBytes + 8 when _operation == Auth:
                _proofAt = _number <= 256 ? _at + (int)_number + 4 : _at; // an invalid scheme is masked too
                break;
        }
    }
}
