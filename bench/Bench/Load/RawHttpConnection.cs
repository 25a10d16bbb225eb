using System.Buffers.Text;
using System.Net.Sockets;

namespace Cavra.Actors.Bench.Load;

/// <summary>
/// A keep-alive HTTP/1.1 connection that sends prebuilt requests and reads fixed-length or chunked responses. It is minimal because the
/// client shares CPU cores with the measured system. Cavra and the peer systems are all measured with it.
/// </summary>
internal sealed class RawHttpConnection : IDisposable
{
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private byte[] _buffer = new byte[64 * 1024];
    private int _bufferedBytes;

    internal async Task ConnectAsync(Uri address, CancellationToken cancellationToken) =>
        await _socket.ConnectAsync(address.Host, address.Port, cancellationToken);

    /// <summary>Sends a request and returns the response status and body. The body is valid only until the next call.</summary>
    internal async ValueTask<(int Status, ReadOnlyMemory<byte> Body)> SendRequestAsync(
        ReadOnlyMemory<byte> request, CancellationToken cancellationToken)
    {
        await _socket.SendAsync(request, SocketFlags.None, cancellationToken);
        _bufferedBytes = 0;
        var headEnd = -1;
        while ((headEnd = _buffer.AsSpan(0, _bufferedBytes).IndexOf("\r\n\r\n"u8)) < 0) await FillBufferAsync(cancellationToken);
        if (!Utf8Parser.TryParse(_buffer.AsSpan(9), out int status, out _)) throw new IOException("the answer has no status line");
        var bodyStart = headEnd + 4;
        if (ParseContentLength(_buffer.AsSpan(0, bodyStart)) is { } length)
        {
            while (_bufferedBytes < bodyStart + length) await FillBufferAsync(cancellationToken);
            return (status, _buffer.AsMemory(bodyStart, length));
        }

        while (!_buffer.AsSpan(bodyStart, _bufferedBytes - bodyStart).EndsWith("0\r\n\r\n"u8)) await FillBufferAsync(cancellationToken);
        return (status, _buffer.AsMemory(bodyStart, _bufferedBytes - bodyStart));
    }

    /// <summary>Builds the bytes of a JSON POST request.</summary>
    internal static byte[] BuildPostRequest(Uri address, string path, string body, params string[] headers) =>
        Encoding.UTF8.GetBytes(
            $"POST {path} HTTP/1.1\r\nHost: {address.Authority}\r\nContent-Type: application/json\r\n{string.Concat(headers.Select(h => h + "\r\n"))}Content-Length: {Encoding.UTF8.GetByteCount(body)}\r\n\r\n{body}"
        );

    public void Dispose() => _socket.Dispose();

    private async ValueTask FillBufferAsync(CancellationToken cancellationToken)
    {
        if (_bufferedBytes == _buffer.Length) Array.Resize(ref _buffer, _buffer.Length * 2);
        var read = await _socket.ReceiveAsync(_buffer.AsMemory(_bufferedBytes), SocketFlags.None, cancellationToken);
        if (read == 0) throw new IOException("the server closed the connection in the middle of an answer");
        _bufferedBytes += read;
    }

    private static int? ParseContentLength(ReadOnlySpan<byte> head)
    {
        const string name = "\r\ncontent-length:";
        for (var i = 0; i + name.Length < head.Length; i++)
        {
            if (head[i] != '\r' || !Ascii.EqualsIgnoreCase(head.Slice(i, name.Length), name)) continue;
            return Utf8Parser.TryParse(head[(i + name.Length)..].TrimStart((byte)' '), out int length, out _) ? length : null;
        }

        return null;
    }
}
