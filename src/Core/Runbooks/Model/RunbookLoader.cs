using System.Text.RegularExpressions;
using Cavra.Actors.OnCall;
using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.Uses;

namespace Cavra.Actors.Runbooks.Model;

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

/// <summary>The field of a stored runbook that requires the highest format level. Older servers cannot read it.</summary>
/// <param name="Level">The <see cref="FormatLevel"/> that all servers must support, or 0 if every release can read the runbook.</param>
/// <param name="Path">The path of the field in the document.</param>
public readonly record struct NewestField(int Level, string Path);

/// <summary>The result of loading a runbook document.</summary>
/// <param name="Runbook">The runbook, or null if the document has errors.</param>
/// <param name="Problems">The errors in document order. At most 50 are listed, followed by a count of the rest.</param>
public sealed record LoadedRunbook(Runbook? Runbook, IReadOnlyList<RunbookProblem> Problems)
{
    /// <summary>The field that requires the highest format level.</summary>
    public NewestField Newest { get; init; }

    /// <summary>
    /// The source line of each step, in step number order. A step from a used runbook has the line of the <c>use</c> step that includes it.
    /// </summary>
    public ImmutableArray<int> Lines { get; init; } = [];

    public bool Valid => Runbook is not null;
}

/// <summary>
/// Parses and validates runbooks. A document is limited to 256 KiB, 20 nesting levels, 200 steps and 20,000 values, with each alias counted
/// as a copy. Invalid input is reported in the result and never throws.
/// </summary>
public static partial class RunbookLoader
{
    /// <summary>The maximum document size, in UTF-8 bytes.</summary>
    public const int MaxBytes = TreeLimits.Bytes;

    /// <summary>
    /// Maps a content type to a runbook format. A type that names JSON or Markdown selects that format, and anything else is YAML.
    /// </summary>
    public static RunbookFormat FormatOf(string? contentType) =>
        contentType is null ? RunbookFormat.Yaml
        : contentType.Contains("json", StringComparison.OrdinalIgnoreCase) ? RunbookFormat.Json
        : contentType.Contains("markdown", StringComparison.OrdinalIgnoreCase) ? RunbookFormat.Markdown
        : RunbookFormat.Yaml;

    /// <summary>Parses and validates a runbook document.</summary>
    /// <param name="usable">Resolves the runbooks that the document uses. If null, a document that uses another runbook is rejected.</param>
    public static LoadedRunbook Load(string text, RunbookFormat format = RunbookFormat.Yaml, IUsableRunbooks? usable = null)
    {
        var problems = new ProblemList();
        if (Read(text, format, RunbookShapes.Runbook, problems) is not var (runbook, rules, _))
            return new LoadedRunbook(null, problems.ToList());
        var composer = HasUses(runbook) ? new RunbookComposer(runbook, usable ?? NoRunbooks.Known, rules.Add) : null;
        runbook = composer?.Compose() ?? runbook;
        if (problems.Any)
            return new LoadedRunbook(null, problems.ToList());
        var written = AsStored(runbook, composer, rules, problems);
        return !written.Valid ? written
            : written with { Lines = [.. Places(runbook).Select(p => rules.LineOf(composer?.Written(p.Place) ?? p.Path))] };
    }

    private static IEnumerable<(string Place, string Path)> Places(Runbook runbook) =>
        from phase in new[] { ("prechecks", runbook.Prechecks), ("steps", runbook.Steps), ("postchecks", runbook.Postchecks) }
        from at in Enumerable.Range(0, phase.Item2.Length)
        let place = $"{phase.Item1}[{at}]"
        select (place, phase.Item2[at].Path ?? place);

    /// <summary>
    /// Loads a stored runbook from its canonical JSON (see <see cref="RunbookCanonical"/>), which already includes the steps of the
    /// runbooks that it uses.
    /// </summary>
    public static LoadedRunbook LoadStored(string canonicalJson)
    {
        var problems = new ProblemList();
        var read = Read(canonicalJson, RunbookFormat.Json, StoredShapes.Runbook, problems);
        return problems.Any ? new LoadedRunbook(null, problems.ToList()) : new LoadedRunbook(read!.Value.Runbook, []) { Newest = read.Value.Newest };
    }

    /// <summary>Validates a document without resolving the runbooks that it uses.</summary>
    public static IReadOnlyList<RunbookProblem> OwnProblems(string text, RunbookFormat format = RunbookFormat.Yaml)
    {
        var problems = new ProblemList();
        if (Read(text, format, RunbookShapes.Runbook, problems) is var (runbook, rules, _) && !problems.Any && !HasUses(runbook))
            AsStored(runbook, null, rules, problems);
        return problems.ToList();
    }

    /// <summary>
    /// Returns the <c>runbook_id</c> of a document, even if the document is otherwise invalid. Returns null if the ID cannot be read.
    /// </summary>
    public static string? IdOf(string text, RunbookFormat format = RunbookFormat.Yaml) =>
        ReadTree(text, format, new ProblemList()) is RawMap map ? new RawReader(map).Text("runbook_id") : null;

    /// <summary>Returns whether a file declares itself to be a runbook, valid or not. Used to skip the other files in a folder.</summary>
    public static bool IsRunbook(string text, RunbookFormat format) => format switch
    {
        RunbookFormat.Json => text.Contains("\"runbook_id\"", StringComparison.Ordinal),
        RunbookFormat.Yaml => OwnId().IsMatch(text),
        _ => PageTree.IsOne(text.TrimStart('\uFEFF')) && PageMark().IsMatch(text),
    };

    /// <summary>Returns the IDs of the runbooks that a document uses directly. Best effort if the document is invalid.</summary>
    public static IReadOnlyList<string> UsesOf(string text, RunbookFormat format = RunbookFormat.Yaml) =>
        ReadTree(text, format, new ProblemList()) is RawMap map
            ? [.. RunbookBinder.Bind(map).Numbered().Select(s => s.Step.Use?.RunbookId).OfType<string>().Distinct(StringComparer.Ordinal)]
            : [];

    /// <summary>Returns the folder paths that a document's steps refer to, as written. Best effort if the document is invalid.</summary>
    public static IReadOnlyList<string> FoldersOf(string text, RunbookFormat format = RunbookFormat.Yaml) =>
        ReadTree(text, format, new ProblemList()) is RawMap map ? StepFolder.Open(RunbookBinder.Bind(map)) : [];

    /// <summary>
    /// Returns a warning for each input whose name suggests a secret, because inputs must not contain secrets. Best effort if the document
    /// is invalid.
    /// </summary>
    public static IReadOnlyList<RunbookProblem> SecretInputsOf(string text, RunbookFormat format = RunbookFormat.Yaml)
    {
        if (ReadTree(text, format, new ProblemList()) is not RawMap map) return [];
        var written = map.Fields.FirstOrDefault(f => f.Name == "inputs")?.Value is RawList list ? list.Items : [];
        return
        [
            .. from input in RunbookBinder.Bind(map).Inputs.Index()
               where SecretInput.IsNamed(input.Item.Name)
               let place = input.Index < written.Count ? written[input.Index].Mark : map.Mark
               select new RunbookProblem(place.Line, place.Column, $"inputs[{input.Index}]", $"'{input.Item.Name}': {SecretInput.Advice}."),
        ];
    }

    /// <summary>Loads a runbook from UTF-8 bytes. Invalid UTF-8 is reported in the result instead of throwing.</summary>
    public static LoadedRunbook Load(ReadOnlySpan<byte> utf8, RunbookFormat format = RunbookFormat.Yaml)
    {
        if (utf8.Length > MaxBytes)
            return new LoadedRunbook(null, [TooLarge(utf8.Length)]);
        try
        {
            return Load(new UTF8Encoding(false, throwOnInvalidBytes: true).GetString(utf8), format);
        }
        catch (DecoderFallbackException error)
        {
            var mark = new LineIndex(utf8).At(Math.Max(0, error.Index));
            return new LoadedRunbook(null, [new RunbookProblem(mark.Line, mark.Column, "", "Not valid UTF-8.")]);
        }
    }

    /// <summary>
    /// Parses and validates a document. Returns the runbook, which may be incomplete, and the validator that maps paths to source
    /// positions. Returns null if the root is not a mapping.
    /// </summary>
    private static (Runbook Runbook, RunbookRules Rules, NewestField Newest)? Read(
        string text, RunbookFormat format, MapShape shape, ProblemList problems)
    {
        if (ReadTree(text, format, problems) is not { } root)
            return null;
        var shapes = new ShapeChecker(problems);
        shapes.Check(root, shape, "");
        if (root is not RawMap map)
            return null;
        var runbook = RunbookBinder.Bind(map);
        var rules = new RunbookRules(problems, root, isStored: shape == StoredShapes.Runbook);
        rules.CheckValues(runbook);
        // Validate once per environment, because a runbook that is valid with one environment's values may be invalid with another's.
        foreach (var environment in runbook.Environments.Take(runbook.Values.IsEmpty ? 1 : runbook.Environments.Length))
            new RunbookRules(problems, root, rules.IsStored).Check(StepWave.ForSomeHost(runbook.In(environment)));
        // Skip this check for stored runbooks. Earlier releases accepted conditions that can never be true, and those runbooks must still
        // load.
        if (!rules.IsStored)
            rules.CheckImpossibleConditions(runbook);
        return (runbook, rules, NamesOnCall(runbook) is { } step && shapes.Newest.Level < FormatLevel.Fourth
            ? new(FormatLevel.Fourth, step.Path + ".approval.quorum") : shapes.Newest);
    }

    /// <summary>
    /// Returns the first step whose quorum refers to an on-call schedule, or null. Servers from earlier releases cannot parse such a
    /// quorum.
    /// </summary>
    private static RunbookStep? NamesOnCall(Runbook runbook) =>
        runbook.Numbered().Select(s => s.Step).FirstOrDefault(s => s.Quorum?.Contains(OnCallRole.Word + "(", StringComparison.Ordinal) == true);

    private static bool HasUses(Runbook runbook) => runbook.Numbered().Any(s => s.Step.Use is not null);

    /// <summary>
    /// Round-trips the runbook through its canonical JSON, so that it behaves the same before and after a server restart. This also
    /// validates the steps included from other runbooks. Errors in those steps are reported on the <c>use</c> step, where the author can
    /// fix them.
    /// </summary>
    private static LoadedRunbook AsStored(Runbook runbook, RunbookComposer? composer, RunbookRules rules, ProblemList problems)
    {
        var stored = LoadStored(RunbookCanonical.ToJson(runbook));
        foreach (var problem in stored.Problems)
        {
            var found = problem.Path.Length > 0 ? problem.Message : "The document is too large after defaults are applied: " + problem.Message;
            var (path, message) = composer?.Locate(problem) ?? (problem.Path, found);
            rules.Add(path, message);
        }

        return problems.Any ? new LoadedRunbook(null, problems.ToList()) : stored;
    }

    private static RawNode? ReadTree(string text, RunbookFormat format, ProblemList problems)
    {
        var size = Encoding.UTF8.GetByteCount(text);
        if (size > MaxBytes)
        {
            var problem = TooLarge(size);
            problems.Add(Mark.Start, problem.Path, problem.Message);
            return null;
        }

        var start = text.StartsWith('\uFEFF') ? text[1..] : text;
        return format switch
        {
            RunbookFormat.Json => RunbookDialect.ReadJson(start, problems),
            RunbookFormat.Markdown => PageTree.Read(start, problems),
            // Editors send every document as YAML, so detect Markdown from the content.
            _ when PageTree.IsOne(start) => PageTree.Read(start, problems),
            _ => RunbookDialect.ReadYaml(start, problems),
        };
    }

    [GeneratedRegex("""^\uFEFF?["']?runbook_id["']?[ \t]*:""", RegexOptions.Multiline, matchTimeoutMilliseconds: 1000)]
    private static partial Regex OwnId();

    // Matches a `runbook:` key in the front matter at the start of a Markdown document.
    [GeneratedRegex("""\A\uFEFF?---\r?\n(?:(?!---).*\n)*?runbook[ \t]*:""", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex PageMark();

    private static RunbookProblem TooLarge(int size) => new(1, 1, "", $"The document has {size} bytes; the maximum is {MaxBytes}.");
}
