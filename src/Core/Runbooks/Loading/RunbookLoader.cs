using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.Shells;
using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>The source format of a runbook.</summary>
public enum RunbookFormat
{
    /// <summary>YAML 1.2 with the core schema. Only one document is allowed, without tags.</summary>
    Yaml,

    /// <summary>Strict JSON.</summary>
    Json,

    /// <summary>Markdown with <c>runbook:</c> in its front matter.</summary>
    Markdown,
}

/// <summary>The result of loading a runbook document.</summary>
/// <param name="Runbook">The runbook, or null if the document has errors.</param>
/// <param name="Problems">The errors in document order. At most 50 are listed, followed by a count of the rest.</param>
public sealed record RunbookLoadResult(Runbook? Runbook, IReadOnlyList<RunbookProblem> Problems)
{
    /// <summary>
    /// The source line of each step, in step number order. A step from a used runbook has the line of the <c>use</c> step that includes it.
    /// </summary>
    public ImmutableArray<int> StepLines { get; init; } = [];

    public bool IsValid => Runbook is not null;
}

/// <summary>
/// Parses and validates runbooks. A document is limited to 256 KiB, 20 nesting levels, 200 steps and 20,000 values, with each alias counted
/// as a copy. Invalid input is reported in the result and never throws.
/// </summary>
public static class RunbookLoader
{
    /// <summary>The maximum document size, in UTF-8 bytes.</summary>
    public const int MaxBytes = RunbookDocumentLimits.MaxBytes;

    private const string MissingIdMessage =
        "The runbook has no ID, and no file name to take it from. Add a line such as `runbook_id: restart-web` (in Markdown, `id:` under `runbook:`).";

    /// <summary>Returns the digests of the folder archives that the steps in this canonical JSON refer to.</summary>
    public static ImmutableArray<string> GetFolderDigests(string canonicalJson) =>
        !canonicalJson.Contains($"\"{StepFolder.Field}\":", StringComparison.Ordinal) ? []
        : LoadStored(canonicalJson).Runbook is { } runbook ? StepFolder.GetStoredDigests(runbook) : [];

    /// <summary>
    /// Maps a content type to a runbook format. A type that names JSON or Markdown selects that format, and anything else is YAML.
    /// </summary>
    public static RunbookFormat GetFormatForContentType(string? contentType) =>
        contentType is null ? RunbookFormat.Yaml
        : contentType.Contains("json", StringComparison.OrdinalIgnoreCase) ? RunbookFormat.Json
        : contentType.Contains("markdown", StringComparison.OrdinalIgnoreCase) ? RunbookFormat.Markdown
        : RunbookFormat.Yaml;

    /// <summary>Parses and validates a runbook document.</summary>
    /// <param name="usableRunbooks">Resolves the runbooks that the document uses. If null, a document that uses another runbook is rejected.</param>
    /// <param name="defaultId">The ID of a document that declares none. If null, such a document is rejected.</param>
    public static RunbookLoadResult Load(
        string text, RunbookFormat format = RunbookFormat.Yaml, IUsedRunbookResolver? usableRunbooks = null, string? defaultId = null)
    {
        var problems = new RunbookProblemCollector();
        var tree = DefaultShellExpander.Expand(ParseTree(text, format, problems, defaultId));
        if (ParseAndValidate(tree, RunbookSchemaDefinition.Runbook, problems) is not var (runbook, rules))
            return new RunbookLoadResult(null, problems.ToSortedList());
        var composer = UsesOtherRunbooks(runbook)
            ? new RunbookComposer(runbook, usableRunbooks ?? EmptyRunbookResolver.Instance, rules.AddError)
            : null;
        runbook = composer?.Compose() ?? runbook;
        if (!problems.HasProblems)
            ValidateSecretInputs(runbook, composer, rules);
        if (problems.HasProblems)
            return new RunbookLoadResult(null, problems.ToSortedList());
        var result = ReloadFromCanonicalJson(runbook, composer, rules, problems);
        return result.Runbook is not { } reloaded ? result : result with
        {
            Runbook = reloaded with { OptionalInputs = runbook.OptionalInputs },
            StepLines = [.. GetStepPaths(runbook).Select(p => rules.GetLineNumber(composer?.FindSourcePath(p.Place) ?? p.Path))],
        };
    }

    /// <summary>Stored runbooks are not checked here, so that only a run that would reveal a value is refused.</summary>
    private static void ValidateSecretInputs(Runbook runbook, RunbookComposer? composer, RunbookValidator rules)
    {
        foreach (var (index, input) in runbook.Inputs.Index())
        {
            if (SecretInputRules.FindDeclarationProblem(input) is { } problem)
                rules.AddError($"inputs[{index}]", problem);
        }

        var singleValues = runbook.Inputs.RemoveAll(input => input.Type == InputType.List);
        var secrets = SecretInputDetector.AddArguments(SecretInputDetector.ListSealedInputs(singleValues), runbook.Arguments);
        var paths = GetStepPaths(runbook).Select(step => composer?.FindSourcePath(step.Place) ?? step.Path);
        foreach (var misuse in SecretInputRules.FindMisuses(runbook, secrets))
            rules.AddError(misuse.StepIndex is { } index ? paths.ElementAt(index) : "steps", misuse.Message);
    }

    private static IEnumerable<(string Place, string Path)> GetStepPaths(Runbook runbook) =>
        from phase in new[] { ("prechecks", runbook.Prechecks), ("steps", runbook.Steps), ("postchecks", runbook.Postchecks) }
        from index in Enumerable.Range(0, phase.Item2.Length)
        let place = $"{phase.Item1}[{index}]"
        select (place, phase.Item2[index].SourcePath ?? place);

    /// <summary>
    /// Loads a stored runbook from its canonical JSON (see <see cref="CanonicalRunbookSerializer"/>), which already includes the steps of the
    /// runbooks that it uses.
    /// </summary>
    public static RunbookLoadResult LoadStored(string canonicalJson)
    {
        var problems = new RunbookProblemCollector();
        var tree = ReadTree(canonicalJson, RunbookFormat.Json, problems);
        var parsed = ParseAndValidate(tree, StoredRunbookSchemaDefinition.Runbook, problems);
        return problems.HasProblems ? new RunbookLoadResult(null, problems.ToSortedList()) : new RunbookLoadResult(parsed!.Value.Runbook, []);
    }

    /// <summary>Reads a stored version's source with its <c>use</c> steps in place. Returns null if it can no longer be parsed.</summary>
    public static Runbook? ReadAsWritten(RunbookDocument document) =>
        ParseTree(document.Source, GetFormatForContentType(document.ContentType), new RunbookProblemCollector(), document.RunbookId) is RawMap map
            ? RunbookBinder.BindRunbook(map)
            : null;

    /// <summary>Like <see cref="ReadAsWritten"/>, but the scripts have the shell that a new version would give them.</summary>
    internal static Runbook? ReadWithDefaultShell(RunbookDocument document)
    {
        var tree = ParseTree(document.Source, GetFormatForContentType(document.ContentType), new RunbookProblemCollector(), document.RunbookId);
        return DefaultShellExpander.Expand(tree) is RawMap map ? RunbookBinder.BindRunbook(map) : null;
    }

    /// <summary>Adds <see cref="Runbook.OptionalInputs"/> to a runbook that was loaded from a version's canonical JSON.</summary>
    public static Runbook AddOptionalInputs(Runbook stored, RunbookDocument document) =>
        stored.Inputs.Any(input => input is { Required: false, Default: null }) && ReadAsWritten(document) is { } written
            ? stored with { OptionalInputs = written.OptionalInputs }
            : stored;

    /// <summary>Returns whether a document is read as Markdown, by its content type or its content.</summary>
    public static bool IsMarkdown(string text, string contentType) =>
        contentType.Contains("markdown", StringComparison.OrdinalIgnoreCase) || MarkdownRunbookParser.IsMarkdownDocument(text.TrimStart('\uFEFF'));

    /// <summary>Validates a document, which needs no ID, without resolving the runbooks that it uses.</summary>
    public static IReadOnlyList<RunbookProblem> ValidateStandalone(string text, RunbookFormat format = RunbookFormat.Yaml)
    {
        var problems = new RunbookProblemCollector();
        var tree = DefaultShellExpander.Expand(ParseTree(text, format, problems, RunbookIds.Unnamed));
        if (ParseAndValidate(tree, RunbookSchemaDefinition.Runbook, problems)
            is var (runbook, rules) && !problems.HasProblems && !UsesOtherRunbooks(runbook))
            ReloadFromCanonicalJson(runbook, null, rules, problems);
        return problems.ToSortedList();
    }

    /// <summary>
    /// Returns the <c>runbook_id</c> of a document, even if the document is otherwise invalid. Returns null if the ID cannot be read.
    /// </summary>
    public static string? ReadRunbookId(string text, RunbookFormat format = RunbookFormat.Yaml) =>
        ParseTree(text, format, new RunbookProblemCollector()) is RawMap map ? new RawMapReader(map).GetString("runbook_id") : null;

    /// <summary>Returns the problem of a readable document that declares no ID, or null.</summary>
    public static RunbookProblem? FindMissingId(string text, RunbookFormat format) =>
        ParseTree(text, format, new RunbookProblemCollector()) is RawMap map && map["runbook_id"] is null
            ? new(map.Mark.Line, map.Mark.Column, "runbook_id", MissingIdMessage)
            : null;

    /// <summary>Returns whether a file declares itself to be a runbook, valid or not. Used to skip the other files in a folder.</summary>
    public static bool IsRunbook(string text, RunbookFormat format) => format switch
    {
        RunbookFormat.Json => text.Contains("\"runbook_id\"", StringComparison.Ordinal),
        RunbookFormat.Yaml => RunbookIdKeyRegex.IsMatch(text),
        _ => MarkdownRunbookParser.IsMarkdownDocument(text) && MarkdownRunbookRegex.IsMatch(text),
    };

    /// <summary>Returns the IDs of the runbooks that a document uses directly. Best effort if the document is invalid.</summary>
    public static IReadOnlyList<string> ReadUsedRunbookIds(string text, RunbookFormat format = RunbookFormat.Yaml) =>
        ParseTree(text, format, new RunbookProblemCollector()) is RawMap map
            ? [.. RunbookBinder.BindRunbook(map).EnumerateAllSteps().Select(s => s.Step.Use?.RunbookId).OfType<string>()
                .Distinct(StringComparer.Ordinal)]
            : [];

    /// <summary>Returns the folder paths that a document's steps refer to, as written. Best effort if the document is invalid.</summary>
    public static IReadOnlyList<string> ReadFolderPaths(string text, RunbookFormat format = RunbookFormat.Yaml) =>
        ParseTree(text, format, new RunbookProblemCollector()) is RawMap map ? StepFolder.GetUnstoredPaths(RunbookBinder.BindRunbook(map)) : [];

    /// <summary>Returns the directories within a folder that contain the playbooks of a document's steps.</summary>
    public static IReadOnlyList<string> ReadPlaybookDirectories(string text, RunbookFormat format, string folderPath) =>
        ParseTree(text, format, new RunbookProblemCollector()) is RawMap map
            ? StepFolder.FindPlaybookDirectories(RunbookBinder.BindRunbook(map), folderPath)
            : [];

    /// <summary>Returns a warning for each script that names <c>sh</c> but has bash syntax.</summary>
    public static IReadOnlyList<RunbookProblem> FindBashSyntax(string text, RunbookFormat format) =>
        [.. BashSyntaxWarnings.Find(ParseTree(text, format, new RunbookProblemCollector()), "")];

    /// <summary>Returns a warning for each looped script that can hide a failure. Best effort if the document is invalid.</summary>
    public static IReadOnlyList<RunbookProblem> FindHiddenFailures(string text, RunbookFormat format) =>
        [.. LoopScriptWarnings.Find(ParseTree(text, format, new RunbookProblemCollector()))];

    /// <summary>Loads a runbook from a file's bytes. An invalid encoding is reported in the result instead of throwing.</summary>
    public static RunbookLoadResult Load(ReadOnlySpan<byte> bytes, RunbookFormat format = RunbookFormat.Yaml)
    {
        if (bytes.Length > MaxBytes)
            return new RunbookLoadResult(null, [CreateTooLargeProblem(bytes.Length)]);
        try
        {
            return Load(TextFileDecoder.Decode(bytes), format);
        }
        catch (TextFileException error)
        {
            return new RunbookLoadResult(null, [new RunbookProblem(error.Line, error.Column, "", error.Message)]);
        }
    }

    /// <summary>
    /// Validates a parsed document. Returns the runbook, which may be incomplete, and the validator that maps paths to source
    /// positions. Returns null if the root is not a mapping.
    /// </summary>
    private static (Runbook Runbook, RunbookValidator Rules)? ParseAndValidate(RawNode? root, ObjectShape shape, RunbookProblemCollector problems)
    {
        if (root is null)
            return null;
        new ShapeValidator(problems).ValidateNode(root, shape, "");
        if (root is not RawMap map)
            return null;
        if (map["runbook_id"] is null && !problems.HasProblemAt("runbook_id"))
            problems.Add(map.Mark, "runbook_id", MissingIdMessage);
        var runbook = RunbookBinder.BindRunbook(map);
        var rules = new RunbookValidator(problems, root, isStored: shape == StoredRunbookSchemaDefinition.Runbook);
        rules.ValidateEnvironmentValues(runbook);
        // Validate once per environment, because a runbook that is valid with one environment's values may be invalid with another's.
        foreach (var environment in runbook.Environments.Take(runbook.Values.IsEmpty ? 1 : runbook.Environments.Length))
            new RunbookValidator(problems, root, rules.IsStored).Validate(StepWave.WithPlaceholderHostValues(runbook.ForEnvironment(environment)));
        // Skip this check for stored runbooks. Earlier releases accepted conditions that can never be true, and those runbooks must still
        // load.
        if (!rules.IsStored)
            rules.ReportImpossibleConditions(runbook);
        return (runbook, rules);
    }

    private static bool UsesOtherRunbooks(Runbook runbook) => runbook.EnumerateAllSteps().Any(s => s.Step.Use is not null);

    /// <summary>
    /// Round-trips the runbook through its canonical JSON, so that it behaves the same before and after a server restart. This also
    /// validates the steps included from other runbooks. Errors in those steps are reported on the <c>use</c> step, where the author can
    /// fix them.
    /// </summary>
    private static RunbookLoadResult ReloadFromCanonicalJson(
        Runbook runbook, RunbookComposer? composer, RunbookValidator rules, RunbookProblemCollector problems)
    {
        var stored = LoadStored(CanonicalRunbookSerializer.ToJson(runbook));
        foreach (var problem in stored.Problems)
        {
            var errorMessage = problem.Path.Length > 0 ? problem.Message : "The document is too large after defaults are applied: " + problem.Message;
            var (path, message) = composer?.MapProblemToSource(problem) ?? (problem.Path, errorMessage);
            rules.AddError(path, message);
        }

        return problems.HasProblems ? new RunbookLoadResult(null, problems.ToSortedList()) : stored;
    }

    private static RawNode? ParseTree(string text, RunbookFormat format, RunbookProblemCollector problems, string? defaultId = null) =>
        ReadTree(text, format, problems) switch
        {
            RawMap map => ShortFormExpander.ExpandRunbook(map, defaultId),
            var other => other,
        };

    private static RawNode? ReadTree(string text, RunbookFormat format, RunbookProblemCollector problems)
    {
        var size = Encoding.UTF8.GetByteCount(text);
        if (size > MaxBytes)
        {
            var problem = CreateTooLargeProblem(size);
            problems.Add(SourcePosition.Start, problem.Path, problem.Message);
            return null;
        }

        // Stored sources, and text in a request, can still start with a byte order mark.
        var content = text.StartsWith('\uFEFF') ? text[1..] : text;
        return format switch
        {
            RunbookFormat.Json => RunbookDialect.ReadJson(content, problems),
            RunbookFormat.Markdown => MarkdownRunbookParser.ParseRunbook(content, problems),
            // Editors send every document as YAML, so detect Markdown from the content.
            _ when MarkdownRunbookParser.IsMarkdownDocument(content) => MarkdownRunbookParser.ParseRunbook(content, problems),
            _ => RunbookDialect.ReadYaml(content, problems),
        };
    }

    private static BoundedRegex RunbookIdKeyRegex => field ??= new("""^["']?runbook_id["']?[ \t]*:""", RegexOptions.Multiline);

    // Matches a `runbook:` key in the front matter at the start of a Markdown document.
    private static BoundedRegex MarkdownRunbookRegex => field ??= new("""\A---[ \t]*\r?\n(?:(?!---).*\n)*?runbook[ \t]*:""");

    private static RunbookProblem CreateTooLargeProblem(int size) =>
        new(1, 1, "", $"The document has {size} bytes; the maximum is {MaxBytes}.");
}
