namespace Cavra.Actors.WorkerAgent.Kubernetes.Api;

/// <summary>A field of a Protobuf message. <paramref name="Bytes"/> is null for an integer field.</summary>
internal readonly record struct ProtobufField(long Number, long Integer, byte[]? Bytes)
{
    internal string Text => Encoding.UTF8.GetString(Bytes!);
}

/// <summary>Reads and writes Protobuf fields without a schema. It supports only integer and length-delimited fields.</summary>
internal static class ProtobufCodec
{
    /// <summary>The prefix of a Kubernetes Protobuf body. A <c>runtime.Unknown</c> envelope follows it.</summary>
    internal static ReadOnlySpan<byte> Magic => "k8s\0"u8;

    /// <summary>Returns the fields of a message, or null if it is malformed or has too many fields.</summary>
    internal static List<ProtobufField>? ReadFields(ReadOnlySpan<byte> message, int maxFields)
    {
        var fields = new List<ProtobufField>();
        while (!message.IsEmpty)
        {
            if (ReadVarint(ref message) is not { } tag || ReadVarint(ref message) is not { } value)
                return null;
            var isBytes = (tag & 7) == 2;
            if (fields.Count == maxFields || (isBytes ? value < 0 || value > message.Length : (tag & 7) != 0))
                return null;
            fields.Add(new(tag >> 3, value, isBytes ? message[..(int)value].ToArray() : null));
            message = isBytes ? message[(int)value..] : message;
        }

        return fields;
    }

    /// <summary>Encodes a length-delimited field.</summary>
    internal static byte[] WriteField(long number, byte[] content)
    {
        using var field = new MemoryStream();
        using var writer = new BinaryWriter(field);
        writer.Write7BitEncodedInt64((number << 3) | 2);
        writer.Write7BitEncodedInt(content.Length);
        writer.Write(content);
        return field.ToArray();
    }

    private static long? ReadVarint(ref ReadOnlySpan<byte> message)
    {
        long value = 0;
        for (var shift = 0; shift < 64 && !message.IsEmpty; shift += 7)
        {
            var next = message[0];
            message = message[1..];
            value |= (long)(next & 0x7f) << shift;
            if (next < 0x80)
                return value;
        }

        return null;
    }
}
