using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Caches the source-generated JSON metadata for an API type.</summary>
internal static class Wire<T>
{
    public static readonly JsonTypeInfo<T> Info = (JsonTypeInfo<T>)ApiJson.Options.GetTypeInfo(typeof(T));
}

/// <summary>
/// Writes HTTP responses. JSON is serialized to a thread-local buffer first, so that every response has a <c>Content-Length</c> and a
/// serialization failure sends nothing.
/// </summary>
internal static class Answer
{
#pragma warning disable VSTHRD103 // The writer stands on a buffer in memory: its Flush blocks on nothing.
    private const int KeptBuffer = 1 << 20;
    private const string JsonType = "application/json";

    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _buffer;

    [ThreadStatic]
    private static Utf8JsonWriter? _writer;

    /// <summary>Writes the value as a JSON response. Sets the <c>ETag</c> header if the value has a version.</summary>
    public static Task Json<T>(HttpContext context, int status, T value)
    {
        if (value is IVersioned versioned) context.Response.Headers.ETag = IfMatch.Tag(versioned.Version);
        var (buffer, writer) = Rent();
        JsonSerializer.Serialize(writer, value, Wire<T>.Info);
        writer.Flush();
        return Send(context, status, JsonType, buffer);
    }

    /// <summary>Writes a JSON response whose body is produced by <paramref name="write"/>.</summary>
    public static Task Json(HttpContext context, int status, Action<Utf8JsonWriter> write) => Raw(context, status, JsonType, write);

    /// <summary>Writes a JSON response with a content type other than <c>application/json</c>.</summary>
    public static Task Raw(HttpContext context, int status, string contentType, Action<Utf8JsonWriter> write)
    {
        var (buffer, writer) = Rent();
        write(writer);
        writer.Flush();
        return Send(context, status, contentType, buffer);
    }

    /// <summary>Writes a response whose body is already encoded.</summary>
    public static Task Bytes(HttpContext context, int status, string contentType, ReadOnlyMemory<byte> body)
    {
        var response = context.Response;
        response.StatusCode = status;
        response.ContentType = contentType;
        response.ContentLength = body.Length;
        return response.BodyWriter.WriteAsync(body).GetAsTask();
    }

    public static byte[] ToBytes<T>(T value)
    {
        var (buffer, writer) = Rent();
        JsonSerializer.Serialize(writer, value, Wire<T>.Info);
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    private static (ArrayBufferWriter<byte> Buffer, Utf8JsonWriter Writer) Rent()
    {
        if (_buffer is null || _buffer.Capacity > KeptBuffer) (_buffer, _writer) = (new ArrayBufferWriter<byte>(16 * 1024), null);
        _buffer.ResetWrittenCount();
        if (_writer is null) _writer = new Utf8JsonWriter(_buffer, WriterOptions);
        else _writer.Reset(_buffer);
        return (_buffer, _writer);
    }

    private static Task Send(HttpContext context, int status, string contentType, ArrayBufferWriter<byte> buffer)
    {
        var response = context.Response;
        response.StatusCode = status;
        response.ContentType = contentType;
        response.ContentLength = buffer.WrittenCount;
        // Copy the bytes synchronously, so that the thread-local buffer can be reused as soon as this method returns.
        response.BodyWriter.Write(buffer.WrittenSpan);
        return response.BodyWriter.FlushAsync().GetAsTask();
    }

#pragma warning restore VSTHRD103

    private static Task GetAsTask(this ValueTask<System.IO.Pipelines.FlushResult> flush) =>
        flush.IsCompletedSuccessfully ? Task.CompletedTask : flush.AsTask();
}
