using Cavra.Actors.Runbooks.Reading;
using Markdig;
using Markdig.Syntax;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Converts a Markdown runbook to the same node tree as a YAML runbook, with commands and questions in document order. Later stages
/// (validation, canonical JSON, planning and policy) are independent of Markdown. Anything that is not recognized as a command remains
/// text.
/// </summary>
internal static class PageTree
{
    private const string Fence = "---";

    // Limits the work, which is quadratic because steps are compared with each other. A runbook has at most 200 steps anyway.
    private const int MostParts = 1000;

    // Track precise source positions and enable no extensions to CommonMark, so that parsing matches what GitHub displays.
    private static readonly MarkdownPipeline Pipeline = new MarkdownPipelineBuilder().UsePreciseSourceLocation().Build();

    /// <summary>
    /// Returns whether the text is Markdown rather than YAML, meaning that content follows its front matter. This is unambiguous because a
    /// YAML runbook cannot contain two documents.
    /// </summary>
    public static bool IsOne(string text)
    {
        text = text.ReplaceLineEndings("\n");
        var end = text.StartsWith(Fence + "\n", StringComparison.Ordinal) ? text.IndexOf("\n" + Fence + "\n", StringComparison.Ordinal) : -1;
        return end >= 0 && !string.IsNullOrWhiteSpace(text[(end + Fence.Length + 2)..]);
    }

    /// <summary>Returns whether the front matter has a <c>runbook</c> key. The runbook does not have to be valid.</summary>
    public static bool IsRunbook(string text)
    {
        text = text.TrimStart('\uFEFF').ReplaceLineEndings("\n");
        if (!IsOne(text))
            return false;
        var frontMatter = text[Fence.Length..text.IndexOf("\n" + Fence + "\n", StringComparison.Ordinal)];
        return RunbookDialect.ReadYaml(frontMatter, new ProblemList()) is RawMap site && site["runbook"] is not null;
    }

    /// <summary>
    /// Parses the Markdown body, ignoring the front matter, and returns it with its source text. Returns null if the document has too many
    /// blocks or is nested too deeply.
    /// </summary>
    public static (string Body, MarkdownDocument Page)? Parse(string text)
    {
        text = text.TrimStart('\uFEFF').ReplaceLineEndings("\n");
        var end = text.StartsWith(Fence + "\n", StringComparison.Ordinal) ? text.IndexOf("\n" + Fence + "\n", StringComparison.Ordinal) : -1;
        // Replace the front matter with blank lines to preserve line numbers.
        var front = end < 0 ? "" : text[..(end + Fence.Length + 2)];
        var body = new string('\n', front.Count(c => c == '\n')) + text[front.Length..];
        try
        {
            var page = Markdown.Parse(body, Pipeline);
            return HasTooManyParts(page) ? null : (body, page);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    private static bool HasTooManyParts(MarkdownDocument page) =>
        page.Descendants().Count(b => b is HeadingBlock or FencedCodeBlock or ListBlock { IsOrdered: true }) > MostParts;

    /// <summary>Parses a Markdown runbook. On failure, records at least one problem and returns null.</summary>
    public static RawNode? Read(string text, ProblemList problems)
    {
        text = text.ReplaceLineEndings("\n");
        var end = text.StartsWith(Fence + "\n", StringComparison.Ordinal) ? text.IndexOf("\n" + Fence + "\n", StringComparison.Ordinal) : -1;
        if (end < 0)
            return NoRunbook(problems);
        // Pad the front matter and the body with blank lines to preserve line numbers.
        var front = "\n" + text[(Fence.Length + 1)..(end + 1)];
        if (RunbookDialect.ReadYaml(front, problems) is not RawMap site)
            return problems.Any ? null : NoRunbook(problems);
        if (site["runbook"] is not RawMap own)
            return NoRunbook(problems);
        var lines = front.Count(c => c == '\n') + 1;
        var body = new string('\n', lines) + text[(end + Fence.Length + 2)..];
        try
        {
            var parsed = Markdown.Parse(body, Pipeline);
            if (HasTooManyParts(parsed))
            {
                problems.Add(own.Mark, "steps", $"The Markdown runbook has more than {MostParts} headings, code blocks and numbered lists.");
                return null;
            }

            var page = new PageSteps(body, own, problems);
            page.Read(parsed);
            return Runbook(own, site, page, problems);
        }
        catch (ArgumentException)
        {
            problems.Add(Mark.Start, "", "The Markdown runbook is nested too deeply.");
            return null;
        }
    }

    private static RawMap? Runbook(RawMap own, RawMap site, PageSteps page, ProblemList problems)
    {
        foreach (var field in own.Fields.Where(f => f.Name is "steps" or "prechecks" or "postchecks" or "runbook_id"))
            problems.Add(field.Mark, field.Name, field.Name == "runbook_id" ? "In a Markdown runbook, use `id` instead."
                : "In a Markdown runbook, steps are defined "
                + "by headings and lists.");
        if (page.Steps.Count == 0)
            problems.Add(own.Mark, "steps", "The Markdown runbook has no steps. Add a code block marked sh, or a numbered list.");
        if (problems.Any)
            return null;
        var fields = own.Fields.Where(f => f.Name != "inputs").Select(f => f.Name == "id" ? f with { Name = "runbook_id" } : f).ToList();
        if (page.Inputs(own.Mark) is { } inputs)
            fields.Add(new RawField(inputs.Mark, "inputs", inputs));
        void Add(string name, RawNode? value)
        {
            if (value is not null && own[name] is null)
                fields.Add(new RawField(value.Mark, name, value));
        }

        // AI agent skill files put `name` and `description` at the top level of the front matter.
        if (own["id"] is null && site["name"] is RawScalar name)
            fields.Add(new RawField(name.Mark, "runbook_id", Raw.Text(name.Mark, "rb-" + name.Text)));
        Add("title", page.Title);
        Add("description", page.Introduction ?? site["description"] as RawScalar);
        Add("steps", Raw.List(own.Mark, page.Steps));
        return new RawMap(own.Mark, fields);
    }

    private static RawNode? NoRunbook(ProblemList problems)
    {
        problems.Add(Mark.Start, "", "This Markdown file is not a runbook. Add `runbook:` with an `id`, such as rb-disk-full, to its front matter.");
        return null;
    }
}
