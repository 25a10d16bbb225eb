using Cavra.Actors.Runbooks.Reading;
using Markdig;
using Markdig.Syntax;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Converts a Markdown runbook to the same node tree as a YAML runbook, with commands and questions in document order. Later stages
/// (validation, canonical JSON, planning and policy) are independent of Markdown. Anything that is not recognized as a command remains
/// text.
/// </summary>
internal static class MarkdownRunbookParser
{
    /// <summary>The front matter field that declares the sections to be the steps of one procedure.</summary>
    public const string SequentialField = "sequential";

    /// <summary>The front matter field with which the author confirms the plan, and so turns off the warnings about assumptions.</summary>
    public const string ReviewedField = "reviewed";

    private const string FrontMatterDelimiter = "---";

    // Limits the work, which is quadratic because steps are compared with each other. A runbook has at most 200 steps anyway.
    public const int MaxBlocks = 1000;

    // Markdig's time is also quadratic in the number of these.
    private const int MaxLinkDefinitions = 10_000;

    // Track precise source positions and enable no extensions to CommonMark, so that parsing matches what GitHub displays.
    private static readonly MarkdownPipeline Pipeline = CreatePipeline();

    /// <summary>
    /// Returns whether the text is Markdown rather than YAML, meaning that content follows its front matter. This is unambiguous because a
    /// YAML runbook cannot contain two documents.
    /// </summary>
    public static bool IsMarkdownDocument(string text)
    {
        text = NormalizeText(text);
        var end = text.StartsWith(FrontMatterDelimiter + "\n", StringComparison.Ordinal)
            ? text.IndexOf("\n" + FrontMatterDelimiter + "\n", StringComparison.Ordinal)
            : -1;
        return end >= 0 && !string.IsNullOrWhiteSpace(text[(end + FrontMatterDelimiter.Length + 2)..]);
    }

    /// <summary>Returns whether the front matter has a <c>runbook</c> key. The runbook does not have to be valid.</summary>
    public static bool IsRunbook(string text) => ReadRunbookFields(text) is not null;

    /// <summary>Returns the value of the <c>runbook</c> key in the front matter, or null.</summary>
    public static RawNode? ReadRunbookFields(string text)
    {
        text = NormalizeText(text.TrimStart('\uFEFF'));
        if (!IsMarkdownDocument(text))
            return null;
        var frontMatter = text[FrontMatterDelimiter.Length..text.IndexOf("\n" + FrontMatterDelimiter + "\n", StringComparison.Ordinal)];
        return RunbookDialect.ReadYaml(frontMatter, new RunbookProblemCollector()) is RawMap site ? FindRunbookFields(site) : null;
    }

    private static RawNode? FindRunbookFields(RawMap frontMatter) =>
        frontMatter["runbook"] is RawScalar { Scalar: ScalarKind.Null } empty ? new RawMap(empty.Mark, []) : frontMatter["runbook"];

    /// <summary>
    /// Parses the Markdown body, ignoring the front matter, and returns it with its source text. Returns null if the document has too many
    /// blocks or is nested too deeply.
    /// </summary>
    public static (string Body, MarkdownDocument Page)? ParseBody(string text)
    {
        text = NormalizeText(text.TrimStart('\uFEFF'));
        var end = text.StartsWith(FrontMatterDelimiter + "\n", StringComparison.Ordinal)
            ? text.IndexOf("\n" + FrontMatterDelimiter + "\n", StringComparison.Ordinal)
            : -1;
        // Replace the front matter with blank lines to preserve line numbers.
        var frontText = end < 0 ? "" : text[..(end + FrontMatterDelimiter.Length + 2)];
        var body = new string('\n', frontText.Count(c => c == '\n')) + text[frontText.Length..];
        try
        {
            var document = Parse(body);
            return HasTooManyBlocks(document) ? null : (body, document);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <exception cref="ArgumentException">The document is nested too deeply, or would take too long to parse.</exception>
    private static MarkdownDocument Parse(string body)
    {
        var definitions = body.Split('\n').Count(line => line.TrimStart(' ', '>') is ['[', ..] && line.Contains("]:", StringComparison.Ordinal));
        return definitions <= MaxLinkDefinitions
            ? Markdown.Parse(body, Pipeline)
            : throw new ArgumentException("The Markdown has too many link definitions.", nameof(body));
    }

    private static MarkdownPipeline CreatePipeline()
    {
        var builder = new MarkdownPipelineBuilder().UsePreciseSourceLocation();
        builder.InlineParsers.Insert(0, new InlineWorkLimiter());
        return builder.Build();
    }

    private static bool HasTooManyBlocks(MarkdownDocument document) =>
        document.Descendants().Count(b => b is HeadingBlock or CodeBlock or ListBlock { IsOrdered: true }) > MaxBlocks;

    /// <summary>Parses a Markdown runbook. On failure, records at least one problem and returns null.</summary>
    public static RawNode? ParseRunbook(string text, RunbookProblemCollector problems)
    {
        text = NormalizeText(text);
        var end = text.StartsWith(FrontMatterDelimiter + "\n", StringComparison.Ordinal)
            ? text.IndexOf("\n" + FrontMatterDelimiter + "\n", StringComparison.Ordinal)
            : -1;
        if (end < 0)
            return ReportNotARunbook(problems);
        // Pad the front matter and the body with blank lines to preserve line numbers.
        var frontText = "\n" + text[(FrontMatterDelimiter.Length + 1)..(end + 1)];
        if (RunbookDialect.ReadYaml(frontText, problems) is not RawMap frontMatter)
            return problems.HasProblems ? null : ReportNotARunbook(problems);
        if (FindRunbookFields(frontMatter) is not RawMap runbookFields)
            return ReportNotARunbook(problems);
        var lines = frontText.Count(c => c == '\n') + 1;
        var body = new string('\n', lines) + text[(end + FrontMatterDelimiter.Length + 2)..];
        try
        {
            var parsed = Parse(body);
            if (HasTooManyBlocks(parsed) || MarkdownPageReader.Read(body, parsed, runbookFields, problems) is not { } page)
            {
                problems.Add(
                    runbookFields.Mark, "steps", $"The Markdown runbook has more than {MaxBlocks} headings, code blocks and numbered lists.");
                return null;
            }

            var builder = new MarkdownStepBuilder(runbookFields, problems);
            builder.AddSteps(page);
            return BuildRunbookNode(runbookFields, frontMatter, builder, problems);
        }
        catch (ArgumentException)
        {
            problems.Add(SourcePosition.Start, "", "The Markdown runbook is nested too deeply.");
            return null;
        }
    }

    private static RawMap? BuildRunbookNode(RawMap runbookFields, RawMap frontMatter, MarkdownStepBuilder builder, RunbookProblemCollector problems)
    {
        foreach (var field in runbookFields.Fields.Where(f => f.Name is "steps" or "prechecks" or "postchecks" or "runbook_id"))
            problems.Add(field.Mark, field.Name, field.Name == "runbook_id" ? "In a Markdown runbook, use `id` instead of this field."
                : "In a Markdown runbook, steps are defined "
                + "by headings and lists.");
        foreach (var (_, flag, value) in runbookFields.Fields
            .Where(f => f is { Name: SequentialField or ReviewedField, Value: not RawScalar { Scalar: ScalarKind.Boolean } }))
            problems.Add(value.Mark, flag, $"Expected true or false, but found {value.KindDescription}.");
        if (builder.Steps.Count == 0 && !problems.HasProblems)
            problems.Add(runbookFields.Mark, "steps", "The Markdown runbook has no steps. Add a code block marked sh, or a numbered list. "
                + "`cavra runbook check` shows why blocks are ignored.");
        if (problems.HasProblems)
            return null;
        var fields = runbookFields.Fields.Where(f => f.Name is not ("inputs" or SequentialField or ReviewedField or MarkdownEntryPointReader.Field))
            .Select(f => f.Name == "id" ? f with { Name = "runbook_id" } : f).ToList();
        if (builder.GetInputs(runbookFields.Mark) is { } inputs)
            fields.Add(new RawField(inputs.Mark, "inputs", inputs));
        void AddFieldIfMissing(string name, RawNode? value)
        {
            if (value is not null && runbookFields[name] is null)
                fields.Add(new RawField(value.Mark, name, value));
        }

        // AI agent skill files put `name` and `description` at the top level of the front matter.
        if (runbookFields["id"] is null && frontMatter["name"] is RawScalar name)
            fields.Add(new RawField(name.Mark, "runbook_id", RawNodeFactory.CreateString(name.Mark, "rb-" + name.Text)));
        AddFieldIfMissing("title", builder.Title);
        AddFieldIfMissing("description", builder.Introduction ?? frontMatter["description"] as RawScalar);
        AddFieldIfMissing("steps", RawNodeFactory.CreateList(runbookFields.Mark, builder.Steps));
        return new RawMap(runbookFields.Mark, fields);
    }

    private static RawNode? ReportNotARunbook(RunbookProblemCollector problems)
    {
        problems.Add(
            SourcePosition.Start, "", "This Markdown file is not a runbook. Add `runbook:` to its front matter, between two `---` lines at the top.");
        return null;
    }

    /// <summary>Normalizes line endings and removes trailing whitespace from the front matter's two delimiters.</summary>
    private static string NormalizeText(string text)
    {
        text = text.ReplaceLineEndings("\n");
        if (!text.StartsWith(FrontMatterDelimiter, StringComparison.Ordinal)) return text;
        var lines = text.Split('\n');
        static bool IsDelimiter(string line) => line.AsSpan().TrimEnd(" \t") is FrontMatterDelimiter;
        if (!IsDelimiter(lines[0]) || Array.FindIndex(lines, 1, IsDelimiter) is not (> 0 and var end)) return text;
        lines[0] = lines[end] = FrontMatterDelimiter;
        return string.Join('\n', lines);
    }
}
