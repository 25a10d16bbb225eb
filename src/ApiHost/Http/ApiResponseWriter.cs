using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Caches the source-generated JSON metadata for an API type.</summary>
internal static class ApiJsonTypeCache<T>
{
    public static readonly JsonTypeInfo<T> TypeInfo = (JsonTypeInfo<T>)ApiJsonSerialization.Options.GetTypeInfo(typeof(T));
}

/// <summary>A request feature that replaces the serializer options for the response.</summary>
internal sealed class ResponseJsonFeature(JsonSerializerOptions options)
{
    public JsonTypeInfo<T> GetTypeInfo<T>() => (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
}

/// <summary>
/// Writes HTTP responses. JSON is serialized to a thread-local buffer first, so that the response has a <c>Content-Length</c> and a
/// serialization failure sends nothing. A value that does not fit in 512 KiB, such as a run on 1,000 hosts, is streamed in chunks instead.
/// </summary>
internal static class ApiResponseWriter
{
#pragma warning disable VSTHRD103 // The writer stands on a buffer in memory: its Flush blocks on nothing.
    private const int MaxBufferedBytes = 512 * 1024;
    private const string JsonMediaType = "application/json";

    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    [ThreadStatic]
    private static LimitedBuffer? _buffer;

    [ThreadStatic]
    private static Utf8JsonWriter? _writer;

    /// <summary>Writes the value as a JSON response. Sets the <c>ETag</c> header if the value has a version.</summary>
    public static Task WriteJsonAsync<T>(HttpContext context, int status, T value)
    {
        if (value is IVersioned versioned) context.Response.Headers.ETag = IfMatchPrecondition.FormatETag(versioned.Version);
        var typeInfo = context.Features.Get<ResponseJsonFeature>()?.GetTypeInfo<T>() ?? ApiJsonTypeCache<T>.TypeInfo;
        var (buffer, writer) = GetThreadLocalWriter(MaxBufferedBytes);
        try
        {
            JsonSerializer.Serialize(writer, value, typeInfo);
            writer.Flush();
        }
        catch (InternalBufferOverflowException)
        {
            return StreamJsonAsync(context, status, value, typeInfo);
        }

        return WriteBufferedResponseAsync(context, status, JsonMediaType, buffer);
    }

    /// <summary>Writes a JSON response whose body is produced by <paramref name="write"/>.</summary>
    public static Task WriteJsonAsync(HttpContext context, int status, Action<Utf8JsonWriter> write) =>
        WriteJsonWithContentTypeAsync(context, status, JsonMediaType, write);

    /// <summary>Writes a JSON response with a content type other than <c>application/json</c>.</summary>
    public static Task WriteJsonWithContentTypeAsync(HttpContext context, int status, string contentType, Action<Utf8JsonWriter> write)
    {
        var (buffer, writer) = GetThreadLocalWriter();
        write(writer);
        writer.Flush();
        return WriteBufferedResponseAsync(context, status, contentType, buffer);
    }

    /// <summary>Writes a response whose body is already encoded.</summary>
    public static Task WriteBytesAsync(HttpContext context, int status, string contentType, ReadOnlyMemory<byte> body)
    {
        var response = context.Response;
        response.StatusCode = status;
        response.ContentType = contentType;
        response.ContentLength = body.Length;
        return response.BodyWriter.WriteAsync(body).ToTaskAsync();
    }

    public static byte[] SerializeToUtf8Bytes<T>(T value)
    {
        var (buffer, writer) = GetThreadLocalWriter();
        JsonSerializer.Serialize(writer, value, ApiJsonTypeCache<T>.TypeInfo);
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    private static (ArrayBufferWriter<byte> Buffer, Utf8JsonWriter Writer) GetThreadLocalWriter(int maxBytes = int.MaxValue)
    {
        if (_buffer is null || _buffer.Bytes.Capacity > 2 * MaxBufferedBytes) (_buffer, _writer) = (new LimitedBuffer(), null);
        _buffer.Bytes.ResetWrittenCount();
        _buffer.MaxBytes = maxBytes;
        if (_writer is null) _writer = new Utf8JsonWriter(_buffer, WriterOptions);
        else _writer.Reset(_buffer);
        return (_buffer.Bytes, _writer);
    }

    private static Task StreamJsonAsync<T>(HttpContext context, int status, T value, JsonTypeInfo<T> typeInfo)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = JsonMediaType;
        return JsonSerializer.SerializeAsync(context.Response.BodyWriter, value, typeInfo, context.RequestAborted);
    }

    private static Task WriteBufferedResponseAsync(HttpContext context, int status, string contentType, ArrayBufferWriter<byte> buffer)
    {
        var response = context.Response;
        response.StatusCode = status;
        response.ContentType = contentType;
        response.ContentLength = buffer.WrittenCount;
        // Copy the bytes synchronously, so that the thread-local buffer can be reused as soon as this method returns.
        response.BodyWriter.Write(buffer.WrittenSpan);
        return response.BodyWriter.FlushAsync().ToTaskAsync();
    }

#pragma warning restore VSTHRD103

    private static Task ToTaskAsync(this ValueTask<System.IO.Pipelines.FlushResult> flush) =>
        flush.IsCompletedSuccessfully ? Task.CompletedTask : flush.AsTask();

    /// <summary>A buffer that throws <see cref="InternalBufferOverflowException"/> instead of growing beyond its limit.</summary>
    private sealed class LimitedBuffer : IBufferWriter<byte>
    {
        public ArrayBufferWriter<byte> Bytes { get; } = new(16 * 1024);

        public int MaxBytes { get; set; }

        public void Advance(int count) => Bytes.Advance(count);

        public Memory<byte> GetMemory(int sizeHint = 0) =>
            sizeHint > MaxBytes - Bytes.WrittenCount ? throw new InternalBufferOverflowException() : Bytes.GetMemory(sizeHint);

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
    }
}
