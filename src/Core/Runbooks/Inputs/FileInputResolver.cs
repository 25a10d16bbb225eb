using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Resolves inputs of type <c>file</c>, whose value refers to an uploaded file: <c>{"name": "nginx.conf", "sha256": "..."}</c>.
/// </summary>
public static class FileInputResolver
{
    /// <summary>The maximum number of file inputs in one runbook.</summary>
    public const int MaxFileInputs = 8;

    /// <summary>Returns the distinct SHA-256 digests of the files that the input values refer to.</summary>
    public static ImmutableArray<string> GetFileDigests(
        ImmutableArray<InputDeclaration> declarations, IReadOnlyDictionary<string, string> jsonValues) =>
        [
            .. declarations
                .Where(d => d.Type == InputType.File && jsonValues.ContainsKey(d.Name))
                .Select(d => ParseFileReference(jsonValues[d.Name])?.Sha256)
                .OfType<string>()
                .Distinct(StringComparer.Ordinal),
        ];

    /// <summary>
    /// Returns the uploaded file that an input value refers to. If there is no such file, returns null and sets the error message.
    /// </summary>
    internal static InputFile? ResolveFile(string input, string json, IReadOnlyDictionary<string, long> sizes, out string? problem)
    {
        problem = null;
        if (ParseFileReference(json) is not var (name, digest))
            problem =
                $"requires a file of at most {InputFile.MaxBytes / (1024 * 1024)} MiB. Upload it with POST /api/v1/input-files and pass the "
                    + $"response as the input's value, or use {input}=@PATH in the CLI.";
        else if (!sizes.TryGetValue(digest, out var size))
            problem = $"refers to {name}, which was not uploaded or has expired. Upload the file again.";
        else if (size > InputFile.MaxBytes)
            problem = $"refers to {name}, which is larger than {InputFile.MaxBytes / (1024 * 1024)} MiB. Upload a smaller file.";
        else
            return new InputFile(input, name, size, digest);
        return null;
    }

    private static (string Name, string Sha256)? ParseFileReference(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return document.RootElement is { ValueKind: JsonValueKind.Object } value && GetStringProperty(value, "name") is { } name
                && InputFile.IsValidFileName(name)
                && GetStringProperty(value, "sha256") is { } digest && InputFile.IsValidDigest(digest) ? (name, digest) : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static string? GetStringProperty(JsonElement value, string name) =>
        value.TryGetProperty(name, out var field) && field.ValueKind == JsonValueKind.String ? field.GetString() : null;
}
