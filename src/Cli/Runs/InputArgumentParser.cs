using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Runs;

/// <summary>
/// Parses <c>NAME=VALUE</c> and <c>NAME:=JSON</c> input arguments. The meaning of <c>NAME=@PATH</c> and of a repeated name depends on the
/// input's declared type, so the runbook is fetched only in those cases.
/// </summary>
internal static class InputArgumentParser
{
    private const string ListType = "list";
    private const string FileType = "file";

    /// <summary>Converts input arguments to the values that the API expects, uploading any file inputs.</summary>
    /// <exception cref="CliFailureException">An input is invalid.</exception>
    internal static async Task<IReadOnlyList<(string Name, JsonElement Value)>> ResolveInputsAsync(
        ApiCommandContext call, string? runbook, IReadOnlyList<string> arguments)
    {
        var inputsByName = arguments.Select(ParseArgument).GroupBy(i => i.Name, StringComparer.Ordinal).ToList();
        var types = inputsByName.Exists(i => i.Count() > 1 || i.First().Path is not null) && runbook is { Length: > 0 }
            ? await GetDeclaredInputTypesAsync(call, runbook)
            : null;
        var resolved = new List<(string Name, JsonElement Value)>();
        foreach (var input in inputsByName)
        {
            var type = types?.GetValueOrDefault(input.Key);
            if (input.Count() > 1 && type != ListType)
                throw new CliFailureException(
                    $"input '{input.Key}' is specified more than once{(type is null ? "" : $", but accepts a single {type}")}.",
                    ExitCodes.Usage
                );
            var (_, value, path) = input.First();
            if (path is not null && type == FileType) value = await UploadInputFileAsync(call, input.Key, path);
            else if (input.Count() > 1) value = ParseJsonOrNull($"[{string.Join(',', input.Select(i => i.Value.GetRawText()))}]")!.Value;
            resolved.Add((input.Key, value));
        }

        return resolved;
    }

    private static (string Name, JsonElement Value, string? Path) ParseArgument(string text)
    {
        var equalsIndex = text.IndexOf('=', StringComparison.Ordinal);
        if (equalsIndex < 1) throw new CliFailureException($"input '{text}' must have the format NAME=VALUE.", ExitCodes.Usage);
        var raw = text[(equalsIndex + 1)..];
        if (text[equalsIndex - 1] == ':')
            return (
                text[..(equalsIndex - 1)],
                ParseJsonOrNull(raw)
                    ?? throw new CliFailureException($"input '{text[..(equalsIndex - 1)]}': the value after := is not valid JSON.", ExitCodes.Usage),
                null
            );
        var scalar = ParseJsonOrNull(raw) is { ValueKind: JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False } value
            ? value
            : (JsonElement?)null;
        return (text[..equalsIndex], scalar ?? ToJsonString(raw), raw.Length > 1 && raw[0] == '@' ? raw[1..] : null);
    }

    private static async Task<Dictionary<string, string>> GetDeclaredInputTypesAsync(ApiCommandContext call, string runbook)
    {
        var document = await call.Api.GetAsync("/api/v1/runbooks/" + Uri.EscapeDataString(runbook), call.CancellationToken);
        return document.GetItems("runbook.inputs").ToDictionary(i => i.GetText("name"), i => i.GetText("type"), StringComparer.Ordinal);
    }

    private static async Task<JsonElement> UploadInputFileAsync(ApiCommandContext call, string name, string path)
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
                call.CancellationToken
            );
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"input '{name}': {error.Message}", ExitCodes.Usage);
        }
    }

    private static JsonElement? ParseJsonOrNull(string text)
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

    private static JsonElement ToJsonString(string text)
    {
        using var document = JsonDocument.Parse("\"" + JsonEncodedText.Encode(text) + "\"");
        return document.RootElement.Clone();
    }
}
