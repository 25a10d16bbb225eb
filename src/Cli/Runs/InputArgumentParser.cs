using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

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
    internal static async Task<IReadOnlyDictionary<string, ApiValue>> ResolveInputsAsync(
        ApiCommandContext call, string? runbook, IReadOnlyList<string> arguments)
    {
        var inputsByName = arguments.Select(ParseArgument).GroupBy(i => i.Name, StringComparer.Ordinal).ToList();
        var types = inputsByName.Exists(i => i.Count() > 1 || i.First().Path is not null) && runbook is { Length: > 0 }
            ? (await GetDeclarationsAsync(call, runbook)).ToDictionary(i => i.Name, i => i.Type, StringComparer.Ordinal)
            : null;
        var resolved = new OrderedDictionary<string, ApiValue>(StringComparer.Ordinal);
        foreach (var input in inputsByName)
        {
            var type = types?.GetValueOrDefault(input.Key);
            if (input.Count() > 1 && type != ListType)
                throw new CliFailureException(
                    $"input '{input.Key}' is specified more than once{(type is null ? "" : $", but accepts a single {type}")}.",
                    ExitCodes.Usage
                );
            var (_, value, path) = input.First();
            if (path is not null && type == FileType) value = ApiValue.From(await UploadInputFileAsync(call, input.Key, path));
            else if (input.Count() > 1) value = ApiValue.FromItems(input.Select(i => i.Value));
            resolved.Add(input.Key, value);
        }

        return resolved;
    }

    /// <summary>Returns the inputs that a saved runbook declares, in order.</summary>
    internal static async Task<List<InputDeclaration>> GetDeclarationsAsync(ApiCommandContext call, string runbook)
    {
        var saved = await call.Client.Runbooks[runbook].GetAsync(call.CancellationToken);
        return [.. saved.Runbook["inputs"].Items.Select(input => new InputDeclaration(input.Json))];
    }

    internal static (string Name, ApiValue Value, string? Path) ParseArgument(string text)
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
        var value = ParseJsonOrNull(raw) is { Exists: true, IsString: false, IsArray: false, IsObject: false } scalar ? scalar : (ApiValue)raw;
        return (text[..equalsIndex], value, raw.Length > 1 && raw[0] == '@' ? raw[1..] : null);
    }

    private static async Task<InputFileAnswer> UploadInputFileAsync(ApiCommandContext call, string name, string path)
    {
        try
        {
            await using var file = System.IO.File.OpenRead(path);
            if (file.Length > Sessions.InputFile.MaxBytes)
                throw new CliFailureException(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"file_too_large: {path} is {file.Length} bytes; the limit for a file input is {Sessions.InputFile.MaxBytes}."
                    )
                );
            using var body = new StreamContent(file) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
            return await call.Client.InputFiles.PostAsync(body, new() { Name = Path.GetFileName(path) }, call.CancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"input '{name}': {error.Message}", ExitCodes.Usage);
        }
    }

    private static ApiValue? ParseJsonOrNull(string text)
    {
        try
        {
            return ApiValue.Parse(text);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
