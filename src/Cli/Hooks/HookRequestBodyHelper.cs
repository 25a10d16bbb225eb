using System.Net.Http.Headers;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>Builds webhook request bodies. Reads JSON and secrets from files so that they do not appear in command-line arguments.</summary>
internal static class HookRequestBodyHelper
{
    // The API's maximum request body size.
    private const int MaxBytes = 1 << 20;

    internal static Task<string> ReadInputFileAsync(CliContext context, string path, CancellationToken cancellationToken) =>
        UserTextFileReader.ReadTextAsync(context, path, MaxBytes, $"{MaxBytes} bytes", cancellationToken);

    internal static ByteArrayContent CreateJsonContent(byte[] bytes) =>
        new(bytes) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
}
