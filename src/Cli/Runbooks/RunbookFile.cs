using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Policy.Pages;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>A runbook file on disk. The server parses the content; uploading needs only the format and the ID.</summary>
internal sealed record RunbookFile(string Path, byte[] Bytes, bool IsJson)
{
    /// <summary>The full path of the directory that contains the file.</summary>
    internal required string Folder { get; init; }

    /// <summary>The ID that the file's name gives the runbook if it declares none. Null for standard input.</summary>
    internal string? DefaultId { get; private init; }

    // The API's maximum request body size.
    private const int MaxBytes = 1 << 20;
    private const int MaxSiblingFiles = 1000;

    // The file to read when the path is a directory, which may also contain scripts and examples.
    private const string SkillFileName = "SKILL.md";

    internal static RunbookFile Read(CliContext context, string path)
    {
        if (Directory.Exists(System.IO.Path.GetFullPath(path, context.CurrentDirectory))) path = System.IO.Path.Combine(path, SkillFileName);
        var fullPath = System.IO.Path.GetFullPath(path, context.CurrentDirectory);
        if (path == "-" && !File.Exists(fullPath)) fullPath = "/dev/stdin";
        var isStream = fullPath is "/dev/stdin" || fullPath.StartsWith("/dev/fd/", StringComparison.Ordinal)
            || fullPath.StartsWith("/proc/", StringComparison.Ordinal);
        try
        {
            // Windows has no path for standard input.
            if (OperatingSystem.IsWindows() && fullPath is "/dev/stdin")
                return new(path, UserTextFileReader.ConvertToUtf8(path, ReadInput(context)), false) { Folder = context.CurrentDirectory };
            var length = new FileInfo(fullPath).Length;
            if (length > MaxBytes)
                throw new CliFailureException($"{path} is {length} bytes; the limit for a runbook is {MaxBytes}.", ExitCodes.Usage);
            return new RunbookFile(path, UserTextFileReader.ConvertToUtf8(path, File.ReadAllBytes(fullPath)),
                fullPath.EndsWith(".json", StringComparison.OrdinalIgnoreCase))
            {
                Folder = System.IO.Path.GetDirectoryName(fullPath)!,
                DefaultId = isStream ? null : RunbookIds.FromFilePath(fullPath),
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot read {path}: {e.Message}", ExitCodes.Usage);
        }
    }

    internal ByteArrayContent ToHttpContent() => new(Bytes)
    {
        Headers = { ContentType = new MediaTypeHeaderValue(IsJson ? "application/json" : IsMarkdown ? "text/markdown" : "application/yaml") },
    };

    /// <summary>
    /// Sorts the files so that each comes after the runbooks that it uses, because saving a runbook pins their latest versions.
    /// </summary>
    internal static IReadOnlyList<RunbookFile> SortByDependencies(IReadOnlyList<RunbookFile> files) =>
        RunbookDependencySorter.SortByDependencies(files, f => f.GetIdForUpload(), f => f.GetUsedRunbookIds());

    /// <summary>Returns API-style warnings for bash syntax, hidden failures and assumptions about Markdown.</summary>
    internal IEnumerable<string> GetWarnings()
    {
        var text = Encoding.UTF8.GetString(Bytes);
        return RunbookLoader.FindBashSyntax(text, Format).Concat(RunbookLoader.FindHiddenFailures(text, Format))
            .Select(i => string.Create(CultureInfo.InvariantCulture, $"line {i.Line}, column {i.Column}: {i.Path}: {i.Message}"))
            .Concat(MarkdownPlanReviewer.FindWarnings(text, maxListed: 200).Select(w =>
                string.Create(CultureInfo.InvariantCulture, $"line {w.Line}, column {w.Column}: {w.Message}")));
    }

    /// <summary>Returns the IDs of the runbooks that this file uses directly.</summary>
    internal IReadOnlyList<string> GetUsedRunbookIds() => RunbookLoader.ReadUsedRunbookIds(Encoding.UTF8.GetString(Bytes), Format);

    /// <summary>Returns the open points that an import left for the user to resolve, each with its file position.</summary>
    internal IEnumerable<string> GetOpenPoints() => RunbookLoader.ValidateStandalone(Encoding.UTF8.GetString(Bytes), Format)
        .Where(p => p.Code == ImportOpenPoints.ErrorCode)
        .Select(p => $"{Path}:{p.Line}:{p.Column}: {p.Message}");

    /// <summary>Parses and validates the runbook with the same loader as the server.</summary>
    internal RunbookLoadResult LoadRunbook(IUsedRunbookResolver resolver)
    {
        var text = Encoding.UTF8.GetString(Bytes);
        var loaded = RunbookLoader.Load(text, Format, resolver, DefaultId);
        var secrets = HardcodedSecretFinding.FindSecrets(text)
            .Select(s => new Actors.Runbooks.RunbookProblem(s.Line, s.Column, "", s.Message)).ToList();
        return secrets.Count == 0 ? loaded : new(null, [.. loaded.Problems, .. secrets]);
    }

    /// <summary>Validates the runbook on the server.</summary>
    internal Task<RunbookValidation> ValidateAsync(CavraClient client, CancellationToken cancellationToken) =>
        client.Runbooks.Validate.PostAsync(ToHttpContent(), new() { Id = IsNamedByFile ? DefaultId : null }, cancellationToken);

    /// <summary>Throws if a file's name gives it the ID of another of the files, before either is saved.</summary>
    internal static void RejectCollidingNames(IEnumerable<RunbookFile> files)
    {
        var sameId = files.DistinctBy(f => f.FullPath, StringComparer.Ordinal).GroupBy(f => f.GetId(), StringComparer.Ordinal)
            .FirstOrDefault(group => group.Key is not null && group.Count() > 1 && group.Any(f => f.IsNamedByFile));
        if (sameId is not null)
            throw new CliFailureException(
                $"{ApiError.RunbookIdTaken}: {string.Join(" and ", sameId.Select(f => f.Path))} would have the same ID, {sameId.Key}. "
                    + "Rename a file, or give it a runbook_id of its own. Nothing was saved.");
    }

    private string FullPath => System.IO.Path.Combine(Folder, System.IO.Path.GetFileName(Path));

    private bool IsNamedByFile => DefaultId is not null && RunbookLoader.FindMissingId(Encoding.UTF8.GetString(Bytes), Format) is not null;

    /// <summary>Reads the other YAML and JSON files in this file's directory, sorted by name. Unreadable files are skipped.</summary>
    internal IReadOnlyList<RunbookFile> ReadSiblingFiles(CliContext context)
    {
        var folder = System.IO.Path.GetDirectoryName(Path) ?? "";
        var names = Directory.EnumerateFiles(System.IO.Path.GetFullPath(folder.Length > 0 ? folder : ".", context.CurrentDirectory))
            .Where(HasYamlOrJsonExtension)
            .Take(MaxSiblingFiles)
            .Select(file => System.IO.Path.GetFileName(file))
            .Order(StringComparer.Ordinal);
        var siblings = new List<RunbookFile>();
        foreach (var name in names.Where(n => n != System.IO.Path.GetFileName(Path)))
        {
            try
            {
                siblings.Add(Read(context, System.IO.Path.Combine(folder, name)));
            }
            catch (CliFailureException)
            {
                // Ignore the error: the user did not specify this file, and it may be unrelated.
            }
        }

        return siblings;
    }

    internal bool IsMarkdown => System.IO.Path.GetExtension(Path).ToLowerInvariant() is ".md" or ".markdown";

    private RunbookFormat Format => IsJson ? RunbookFormat.Json : IsMarkdown ? RunbookFormat.Markdown : RunbookFormat.Yaml;

    private static bool HasYamlOrJsonExtension(string path) => System.IO.Path.GetExtension(path).ToLowerInvariant() is ".yaml" or ".yml" or ".json";

    /// <summary>Returns the paths of the steps' folders, as written in the runbook.</summary>
    internal IReadOnlyList<string> GetFolderPaths() => RunbookLoader.ReadFolderPaths(Encoding.UTF8.GetString(Bytes), Format);

    internal IReadOnlyList<string> GetPlaybookDirectories(string folderPath) =>
        RunbookLoader.ReadPlaybookDirectories(Encoding.UTF8.GetString(Bytes), Format, folderPath);

    internal static async Task<SavedRunbook> UploadAsync(
        CavraClient client, RunbookFile file, RunbookRequirementsInstaller requirements, bool shouldReplace, CancellationToken cancellationToken)
    {
        if (file.GetIdForUpload() is not { Length: > 0 } id)
            throw await file.CreateMissingIdErrorAsync(client, cancellationToken);
        var options = new RunbooksItemPutOptions
        {
            Folder = await RunbookFolderUploader.UploadFoldersAsync(client, file, requirements, cancellationToken),
            File = file.IsNamedByFile ? NamingFileLocator.Locate(file.FullPath) : null,
            Replace = file.IsNamedByFile && shouldReplace ? true : null,
        };
        return await client.Runbooks[id].PutAsync(file.ToHttpContent(), options, cancellationToken);
    }

    /// <summary>Returns the ID that the document declares or that its file name gives it, or null if the document cannot be read.</summary>
    internal string? GetId() => RunbookLoader.ReadRunbookId(Encoding.UTF8.GetString(Bytes), Format) ?? (IsNamedByFile ? DefaultId : null);

    /// <summary>
    /// Returns the ID to use in the request URL, or an empty string if none is found. The server verifies that it matches the document.
    /// </summary>
    private string GetIdForUpload()
    {
        if (IsNamedByFile) return DefaultId!;
        if (IsJson) return RunbookIds.Normalize(ReadIdFromJson());
        // The pattern finds the ID even if the YAML has syntax errors. Flow-style YAML, such as JSON, needs the parser.
        return !IsMarkdown && YamlIdRegex.Match(Encoding.UTF8.GetString(Bytes)) is { Success: true } match
            ? RunbookIds.Normalize(match.Groups["id"].Value)
            : GetId() ?? "";
    }

    /// <summary>
    /// Builds the error for a file without a readable ID. The server validates the document so that the error can point to the faulty line.
    /// </summary>
    private async Task<CliFailureException> CreateMissingIdErrorAsync(CavraClient client, CancellationToken cancellationToken)
    {
        var validation = IsJson ? RunbookValidation.Empty : await ValidateAsync(client, cancellationToken);
        var problems = validation.Problems.Select(p => $"{Path}:{p.Line}:{p.Column}: {p.Message}").ToList();
        return new CliFailureException(
            problems.Count > 0 ? string.Join("\n  ", problems) : $"{Path} has no top-level runbook_id.",
            ExitCodes.Usage);
    }

    private string ReadIdFromJson()
    {
        try
        {
            return ApiValue.Parse(Encoding.UTF8.GetString(Bytes))["runbook_id"].Text;
        }
        catch (JsonException e)
        {
            throw new CliFailureException($"{Path} is not valid JSON: {e.Message}", ExitCodes.Usage);
        }
    }

    private static BoundedRegex YamlIdRegex => field ??= new(
        """^(?:runbook_id|"runbook_id"|'runbook_id')[ \t]*:[ \t]+["']?(?<id>[^\s"'#]+)""",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture);

    private static byte[] ReadInput(CliContext context)
    {
        using var input = context.OpenInput();
        var buffer = new byte[MaxBytes + 1];
        var length = input.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
        Keyboard.ThrowIfClosed();
        return length <= MaxBytes ? buffer[..length] : throw new IOException($"the limit for a runbook is {MaxBytes} bytes.");
    }
}
