using System.Text.Json.Serialization.Metadata;

namespace Cavra.Actors.Wire;

/// <summary>
/// Serializes an immutable value of many megabytes into an array of the exact size, by serializing it twice. The usual methods double a pooled
/// buffer until the value fits. The pool then keeps all of those buffers, which add up to three times the size of the JSON.
/// </summary>
public static class LargeJsonSerializer
{
    /// <summary>Returns the value's JSON, with unused bytes before and after it if requested.</summary>
    public static byte[] SerializeToUtf8Bytes<T>(T value, JsonTypeInfo<T> typeInfo, int bytesBefore = 0, int bytesAfter = 0)
    {
        using var counter = new CountingStream();
        JsonSerializer.Serialize(counter, value, typeInfo);
        var bytes = new byte[checked(bytesBefore + counter.Count + bytesAfter)];
        using var target = new MemoryStream(bytes, bytesBefore, counter.Count);
        JsonSerializer.Serialize(target, value, typeInfo);
        return bytes;
    }

    private sealed class CountingStream : MemoryStream
    {
        public int Count { get; private set; }

        public override void Write(ReadOnlySpan<byte> buffer) => Count = checked(Count + buffer.Length);

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));
    }
}
