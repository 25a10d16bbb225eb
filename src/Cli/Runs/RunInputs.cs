using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Runs;

/// <summary>
/// Parses <c>NAME=VALUE</c> and <c>NAME:=JSON</c> input arguments. The meaning of <c>NAME=@PATH</c> and of a repeated name depends on the
/// input's declared type, so the runbook is fetched only in those cases.
/// </summary>
internal static class RunInputs
{
    private const string List = "list";
    private const string File = "file";

    /// <summary>Converts input arguments to the values that the API expects, uploading any file inputs.</summary>
    /// <exception cref="CliFailureException">An input is invalid.</exception>
    internal static async Task<IReadOnlyList<(string Name, JsonElement Value)>> Read(ApiCall call, string? runbook, IReadOnlyList<string> texts)
    {
        var given = texts.Select(Split).GroupBy(i => i.Name, StringComparer.Ordinal).ToList();
        var types = given.Exists(i => i.Count() > 1 || i.First().Path is not null) && runbook is { Length: > 0 } ? await Types(call, runbook) : null;
        var read = new List<(string Name, JsonElement Value)>();
        foreach (var input in given)
        {
            var type = types?.GetValueOrDefault(input.Key);
            if (input.Count() > 1 && type != List)
                throw new CliFailureException(
                    $"input '{input.Key}' is specified more than once{(type is null ? "" : $", but accepts a single {type}")}.",
                    ExitCodes.Usage
                );
            var (_, value, path) = input.First();
            if (path is not null && type == File) value = await Store(call, input.Key, path);
            else if (input.Count() > 1) value = Json($"[{string.Join(',', input.Select(i => i.Value.GetRawText()))}]")!.Value;
            read.Add((input.Key, value));
        }

        return read;
    }

    private static (string Name, JsonElement Value, string? Path) Split(string text)
    {
        var equals = text.IndexOf('=', StringComparison.Ordinal);
        if (equals < 1) throw new CliFailureException($"input '{text}' must have the format NAME=VALUE.", ExitCodes.Usage);
        var raw = text[(equals + 1)..];
        if (text[equals - 1] == ':')
            return (
                text[..(equals - 1)],
                Json(raw) ?? throw new CliFailureException($"input '{text[..(equals - 1)]}': the value after := is not valid JSON.", ExitCodes.Usage),
                null
            );
        var scalar = Json(raw) is { ValueKind: JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False } value ? value : (JsonElement?)null;
        return (text[..equals], scalar ?? Text(raw), raw.Length > 1 && raw[0] == '@' ? raw[1..] : null);
    }

    private static async Task<Dictionary<string, string>> Types(ApiCall call, string runbook)
    {
        var document = await call.Api.GetAsync("/api/v1/runbooks/" + Uri.EscapeDataString(runbook), call.Stop);
        return document.Items("runbook.inputs").ToDictionary(i => i.Text("name"), i => i.Text("type"), StringComparer.Ordinal);
    }

    private static async Task<JsonElement> Store(ApiCall call, string name, string path)
    {
        try
        {
            await using var file = System.IO.File.OpenRead(path);
            if (file.Length > InputFile.MaxBytes)
                throw new CliFailureException(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"file_too_large: {path} is {file.Length} bytes; the limit for a file input is {InputFile.MaxBytes}."
                    )
                );
            using var body = new StreamContent(file) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
            return await call.Api.SendAsync(
                HttpMethod.Post,
                "/api/v1/input-files?name=" + Uri.EscapeDataString(Path.GetFileName(path)),
                body,
                call.Stop
            );
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"input '{name}': {error.Message}", ExitCodes.Usage);
        }
    }

    private static JsonElement? Json(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            return document.RootElement.Clone();
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static JsonElement Text(string text)
    {
        using var document = JsonDocument.Parse("\"" + JsonEncodedText.Encode(text) + "\"");
        return document.RootElement.Clone();
    }
}
