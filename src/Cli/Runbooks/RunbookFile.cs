using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Uses;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>A runbook as it lies on disk. The server reads it; here only its kind and its id matter.</summary>
internal sealed partial record RunbookFile(string Path, byte[] Bytes, bool IsJson)
{
    /// <summary>The folder in which it lies.</summary>
    internal required string Folder { get; init; }

    // The API's limit for a body.
    private const int MaxBytes = 1 << 20;
    private const int MostBeside = 1000;

    // The page of a folder that also has its scripts and examples.
    private const string Skill = "SKILL.md";

    internal static RunbookFile Read(CliContext context, string path)
    {
        if (Directory.Exists(System.IO.Path.GetFullPath(path, context.CurrentDirectory))) path = System.IO.Path.Combine(path, Skill);
        var full = System.IO.Path.GetFullPath(path, context.CurrentDirectory);
        try
        {
            var length = new FileInfo(full).Length;
            if (length > MaxBytes)
                throw new CliFailureException($"{path} is {length} bytes; the limit for a runbook is {MaxBytes}.", ExitCodes.Usage);
            return new RunbookFile(path, TextFile.Utf8(path, File.ReadAllBytes(full)), full.EndsWith(".json", StringComparison.OrdinalIgnoreCase))
            {
                Folder = System.IO.Path.GetDirectoryName(full)!,
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot read {path}: {e.Message}", ExitCodes.Usage);
        }
    }

    internal ByteArrayContent Content() => new(Bytes)
    {
        Headers = { ContentType = new MediaTypeHeaderValue(IsJson ? "application/json" : IsPage ? "text/markdown" : "application/yaml") },
    };

    /// <summary>The same files, each behind those whose runbooks it uses: storing takes their newest versions.</summary>
    internal static IReadOnlyList<RunbookFile> InOrderOfUse(IReadOnlyList<RunbookFile> files) => UseOrder.Of(files, f => f.Id(), f => f.Uses());

    /// <summary>Secrets that stand in it, and inputs that ask for one, as the API says it.</summary>
    internal IEnumerable<string> Warnings()
    {
        var text = Encoding.UTF8.GetString(Bytes);
        return WrittenSecret.Find(text).Select(s => s.ToString())
            .Concat(RunbookLoader.SecretInputsOf(text, Format).Select(i =>
                string.Create(CultureInfo.InvariantCulture, $"line {i.Line}, column {i.Column}: {i.Path}: {i.Message}")));
    }

    /// <summary>The runbooks that it uses directly.</summary>
    internal IReadOnlyList<string> Uses() => RunbookLoader.UsesOf(Encoding.UTF8.GetString(Bytes), Format);

    /// <summary>What an import left to a person, each with its place.</summary>
    internal IEnumerable<string> OpenPoints() => RunbookLoader.OwnProblems(Encoding.UTF8.GetString(Bytes), Format)
        .Where(p => p.Code == OpenPoint.Code)
        .Select(p => $"{Path}:{p.Line}:{p.Column}: {p.Message}");

    /// <summary>Reads it as the server does.</summary>
    internal LoadedRunbook Load(IUsableRunbooks usable) => RunbookLoader.Load(Encoding.UTF8.GetString(Bytes), Format, usable);

    /// <summary>Other runbook files of its folder, by name; those that cannot be read are left out.</summary>
    internal IReadOnlyList<RunbookFile> Beside(CliContext context)
    {
        var folder = System.IO.Path.GetDirectoryName(Path) ?? "";
        var names = Directory.EnumerateFiles(System.IO.Path.GetFullPath(folder.Length > 0 ? folder : ".", context.CurrentDirectory))
            .Where(IsRunbook)
            .Take(MostBeside)
            .Select(file => System.IO.Path.GetFileName(file))
            .Order(StringComparer.Ordinal);
        var found = new List<RunbookFile>();
        foreach (var name in names.Where(n => n != System.IO.Path.GetFileName(Path)))
        {
            try
            {
                found.Add(Read(context, System.IO.Path.Combine(folder, name)));
            }
            catch (CliFailureException)
            {
                // Somebody else's file: nobody asked for it.
            }
        }

        return found;
    }

    internal bool IsPage => System.IO.Path.GetExtension(Path).ToLowerInvariant() is ".md" or ".markdown";

    private RunbookFormat Format => IsJson ? RunbookFormat.Json : IsPage ? RunbookFormat.Markdown : RunbookFormat.Yaml;

    private static bool IsRunbook(string path) => System.IO.Path.GetExtension(path).ToLowerInvariant() is ".yaml" or ".yml" or ".json";

    internal static async Task<JsonElement> PutAsync(ApiClient api, RunbookFile file, CancellationToken cancellationToken)
    {
        if (file.Id() is not { Length: > 0 } id)
            throw await file.WithoutId(api, cancellationToken);
        var folders = await RunbookFolders.Store(
            api, RunbookLoader.FoldersOf(Encoding.UTF8.GetString(file.Bytes), file.Format), file.Folder, cancellationToken);
        return await api.SendAsync(HttpMethod.Put, $"/api/v1/runbooks/{Uri.EscapeDataString(id)}{folders}", file.Content(), cancellationToken);
    }

    /// <summary>The id that the document gives itself, however it is written; null when none can be read.</summary>
    internal string? OwnId() => RunbookLoader.IdOf(Encoding.UTF8.GetString(Bytes), Format);

    /// <summary>The id that the address needs, empty when none is found. The server checks that it agrees with the document.</summary>
    private string Id() =>
        IsJson ? JsonId() : IsPage ? OwnId() ?? "" : YamlId().Match(Encoding.UTF8.GetString(Bytes)) is { Success: true } match ? match.Groups["id"].Value : "";

    /// <summary>Why there is no id: the server reads the document and names the line that broke it.</summary>
    private async Task<CliFailureException> WithoutId(ApiClient api, CancellationToken cancellationToken)
    {
        var answer = IsJson ? default : await api.SendAsync(HttpMethod.Post, "/api/v1/runbooks/validate", Content(), cancellationToken);
        var problems = answer.Items("problems").Select(p => $"{Path}:{p.Text("line")}:{p.Text("column")}: {p.Text("message")}").ToList();
        return new CliFailureException(
            problems.Count > 0 ? string.Join("\n  ", problems) : $"{Path} has no top-level runbook_id.",
            ExitCodes.Usage);
    }

    private string JsonId()
    {
        try
        {
            using var document = JsonDocument.Parse(Bytes);
            return document.RootElement.Text("runbook_id");
        }
        catch (JsonException e)
        {
            throw new CliFailureException($"{Path} is not valid JSON: {e.Message}", ExitCodes.Usage);
        }
    }

    [GeneratedRegex(
        """^(?:runbook_id|"runbook_id"|'runbook_id')[ \t]*:[ \t]+["']?(?<id>[^\s"'#]+)""",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000
    )]
    private static partial Regex YamlId();
}
