using System.Buffers.Binary;

namespace Cavra.Actors.Testing.Receivers;

/// <summary>One field of a protobuf message. Decodes only as much of the wire format as OTLP exporters use.</summary>
/// <param name="Number">The field number.</param>
/// <param name="Value">The value of a varint or fixed-width field; 0 for a length-delimited field.</param>
/// <param name="Bytes">The content of a length-delimited field: a string, bytes or a nested message.</param>
public readonly record struct ProtobufField(int Number, ulong Value, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>Parses the fields of a message, in wire order.</summary>
    public static IEnumerable<ProtobufField> ParseAll(ReadOnlyMemory<byte> message)
    {
        var offset = 0;
        while (offset < message.Length)
        {
            var tag = ReadVarint(message.Span, ref offset);
            var number = (int)(tag >> 3);
            switch (tag & 7)
            {
                case 0:
                    yield return new(number, ReadVarint(message.Span, ref offset), default);
                    break;
                case 1:
                    yield return new(number, BinaryPrimitives.ReadUInt64LittleEndian(message.Span[offset..]), default);
                    offset += 8;
                    break;
                case 2:
                    var length = (int)ReadVarint(message.Span, ref offset);
                    yield return new(number, 0, message.Slice(offset, length));
                    offset += length;
                    break;
                case 5:
                    yield return new(number, BinaryPrimitives.ReadUInt32LittleEndian(message.Span[offset..]), default);
                    offset += 4;
                    break;
                default:
                    throw new InvalidDataException($"wire type {tag & 7} is not known");
            }
        }
    }

    private static ulong ReadVarint(ReadOnlySpan<byte> buffer, ref int offset)
    {
        ulong value = 0;
        for (var shift = 0; ; shift += 7)
        {
            var currentByte = buffer[offset++];
            value |= (ulong)(currentByte & 0x7F) << shift;
            if (currentByte < 0x80) return value;
        }
    }
}
