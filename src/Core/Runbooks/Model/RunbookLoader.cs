using System.Text.RegularExpressions;
using Cavra.Actors.OnCall;
using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.Uses;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>How a runbook's text is written.</summary>
public enum RunbookFormat
{
    /// <summary>YAML 1.2 core schema, one document, no tags.</summary>
    Yaml,

    /// <summary>Strict JSON.</summary>
    Json,

    /// <summary>A page of Markdown with <c>runbook:</c> in its front matter.</summary>
    Markdown,
}

/// <summary>A field of a stored runbook that older hosts cannot read.</summary>
/// <param name="Level">The format level (<see cref="FormatLevel"/>) that all hosts must know; 0 when every release reads the whole runbook.</param>
/// <param name="Path">Its place.</param>
public readonly record struct NewestField(int Level, string Path);

/// <summary>A read document: the runbook when there is no problem, else every problem found, in document order (at most 50 and a count).</summary>
/// <param name="Runbook">The runbook, or null when there are problems.</param>
/// <param name="Problems">What is wrong.</param>
public sealed record LoadedRunbook(Runbook? Runbook, IReadOnlyList<RunbookProblem> Problems)
{
    /// <summary>Its field that the fewest releases know.</summary>
    public NewestField Newest { get; init; }

    /// <summary>The line at which each step was written, in the order of their numbers; those of a used runbook stand where it is used.</summary>
    public ImmutableArray<int> Lines { get; init; } = [];

    /// <summary>True when there is a runbook.</summary>
    public bool Valid => Runbook is not null;
}

/// <summary>
/// Reads runbooks. Bounds: 256 KiB, 20 levels, 20,000 values with aliases counted as copies, 200 steps.
/// Never throws for bad input.
/// </summary>
public static partial class RunbookLoader
{
    /// <summary>Largest document, bytes of UTF-8.</summary>
    public const int MaxBytes = TreeLimits.Bytes;

    /// <summary>The format a content type means: JSON for <c>application/json</c> and <c>+json</c>, else YAML.</summary>
    public static RunbookFormat FormatOf(string? contentType) =>
        contentType is null ? RunbookFormat.Yaml
        : contentType.Contains("json", StringComparison.OrdinalIgnoreCase) ? RunbookFormat.Json
        : contentType.Contains("markdown", StringComparison.OrdinalIgnoreCase) ? RunbookFormat.Markdown
        : RunbookFormat.Yaml;

    /// <summary>Reads a document.</summary>
    /// <param name="text">The document.</param>
    /// <param name="format">How it is written.</param>
    /// <param name="usable">Where the runbooks are found that it uses; without, one that uses any is refused.</param>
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

    /// <summary>Reads the normal form of a stored runbook (<see cref="RunbookCanonical"/>). It has the steps of the runbooks that it uses.</summary>
    public static LoadedRunbook LoadStored(string canonicalJson)
    {
        var problems = new ProblemList();
        var read = Read(canonicalJson, RunbookFormat.Json, StoredShapes.Runbook, problems);
        return problems.Any ? new LoadedRunbook(null, problems.ToList()) : new LoadedRunbook(read!.Value.Runbook, []) { Newest = read.Value.Newest };
    }

    /// <summary>What is wrong with a document by itself. The runbooks that it uses are not looked at.</summary>
    public static IReadOnlyList<RunbookProblem> OwnProblems(string text, RunbookFormat format = RunbookFormat.Yaml)
    {
        var problems = new ProblemList();
        if (Read(text, format, RunbookShapes.Runbook, problems) is var (runbook, rules, _) && !problems.Any && !HasUses(runbook))
            AsStored(runbook, null, rules, problems);
        return problems.ToList();
    }

    /// <summary>The id that a document gives itself, also when it is not a good runbook; null when none can be read.</summary>
    public static string? IdOf(string text, RunbookFormat format = RunbookFormat.Yaml) =>
        ReadTree(text, format, new ProblemList()) is RawMap map ? new RawReader(map).Text("runbook_id") : null;

    /// <summary>Whether a file of a folder says that it is a runbook, good or not: others lie beside them.</summary>
    public static bool IsRunbook(string text, RunbookFormat format) => format switch
    {
        RunbookFormat.Json => text.Contains("\"runbook_id\"", StringComparison.Ordinal),
        RunbookFormat.Yaml => OwnId().IsMatch(text),
        _ => PageTree.IsOne(text.TrimStart('\uFEFF')) && PageMark().IsMatch(text),
    };

    /// <summary>The runbooks that a document uses directly, as far as it can be read.</summary>
    public static IReadOnlyList<string> UsesOf(string text, RunbookFormat format = RunbookFormat.Yaml) =>
        ReadTree(text, format, new ProblemList()) is RawMap map
            ? [.. RunbookBinder.Bind(map).Numbered().Select(s => s.Step.Use?.RunbookId).OfType<string>().Distinct(StringComparer.Ordinal)]
            : [];

    /// <summary>The folders that go with a document's steps, as it names them, as far as it can be read.</summary>
    public static IReadOnlyList<string> FoldersOf(string text, RunbookFormat format = RunbookFormat.Yaml) =>
        ReadTree(text, format, new ProblemList()) is RawMap map ? StepFolder.Open(RunbookBinder.Bind(map)) : [];

    /// <summary>The inputs of a document whose names are those of secrets, as far as it can be read: an input is no place for one.</summary>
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

    /// <summary>Reads a document of bytes; anything but UTF-8 is a problem, not an exception.</summary>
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

    /// <summary>The runbook as far as it can be read, with the rules that know its places; null when it is no mapping.</summary>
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
        // What is good in one environment need not be in another.
        foreach (var environment in runbook.Environments.Take(runbook.Values.IsEmpty ? 1 : runbook.Environments.Length))
            new RunbookRules(problems, root, rules.IsStored).Check(StepWave.ForSomeHost(runbook.In(environment)));
        // Earlier releases accepted conditions that can never be true, and the runbooks that they stored must keep loading.
        if (!rules.IsStored)
            rules.CheckImpossibleConditions(runbook);
        return (runbook, rules, NamesOnCall(runbook) is { } step && shapes.Newest.Level < FormatLevel.Fourth
            ? new(FormatLevel.Fourth, step.Path + ".approval.quorum") : shapes.Newest);
    }

    /// <summary>A step that those who are on call decide; hosts of earlier releases cannot read its quorum.</summary>
    private static RunbookStep? NamesOnCall(Runbook runbook) =>
        runbook.Numbered().Select(s => s.Step).FirstOrDefault(s => s.Quorum?.Contains(OnCallRole.Word + "(", StringComparison.Ordinal) == true);

    private static bool HasUses(Runbook runbook) => runbook.Numbered().Any(s => s.Step.Use is not null);

    /// <summary>
    /// The runbook as every host reads it from its normal form, so that it means the same before and after a restart. With the steps of used runbooks
    /// it has to be good by the same rules; a problem in them is the use's, where its author can do something about it.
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
            // Editors send all that they have as YAML.
            _ when PageTree.IsOne(start) => PageTree.Read(start, problems),
            _ => RunbookDialect.ReadYaml(start, problems),
        };
    }

    [GeneratedRegex("""^\uFEFF?["']?runbook_id["']?[ \t]*:""", RegexOptions.Multiline, matchTimeoutMilliseconds: 1000)]
    private static partial Regex OwnId();

    // In the front matter, which begins the page.
    [GeneratedRegex("""\A\uFEFF?---\r?\n(?:(?!---).*\n)*?runbook[ \t]*:""", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex PageMark();

    private static RunbookProblem TooLarge(int size) => new(1, 1, "", $"The document has {size} bytes; the maximum is {MaxBytes}.");
}
