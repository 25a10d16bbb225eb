namespace Cavra.Actors.WorkerAgent.Connectors.Http;

/// <summary>
/// Writes an HTTP response body to the step's output. Text in another charset is converted to UTF-8; anything else is copied unchanged.
/// </summary>
internal static class ResponseBodyWriter
{
    private const int BufferChars = 16 * 1024;

    internal static async Task WriteBodyAsync(HttpContent body, Stream output, CancellationToken cancellationToken)
    {
        var encoding = FindEncoding(body.Headers.ContentType?.CharSet?.Trim('"', '\'') ?? "");
        if (encoding is null or UTF8Encoding or ASCIIEncoding)
        {
            await body.CopyToAsync(output, cancellationToken);
            return;
        }

        using var reader = new StreamReader(await body.ReadAsStreamAsync(cancellationToken), encoding);
        await using var writer = new StreamWriter(output, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), leaveOpen: true);
        var buffer = new char[BufferChars];
        while (await reader.ReadAsync(buffer, cancellationToken) is var read and > 0)
        {
            await writer.WriteAsync(buffer.AsMemory(0, read), cancellationToken);
            await writer.FlushAsync(cancellationToken);
        }
    }

    private static Encoding? FindEncoding(string charset)
    {
        try
        {
            Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
            return Encoding.GetEncoding(charset);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}
