using Cavra.Actors.Runbooks.Reading;
using Markdig;
using Markdig.Syntax;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Reads a page of Markdown as the runbook that its author could have written: commands and questions in the order of the page. Everything behind it
/// (rules, normal form, plan, policy) knows nothing of pages. What is not recognised as a command stays text.
/// </summary>
internal static class PageTree
{
    private const string Fence = "---";

    // Steps are compared with each other. A runbook has 200 of them at most.
    private const int MostParts = 1000;

    // Precise places, and nothing beside CommonMark: what GitHub shows is what counts.
    private static readonly MarkdownPipeline Pipeline = new MarkdownPipelineBuilder().UsePreciseSourceLocation().Build();

    /// <summary>
    /// Whether a text is a page and no YAML: it goes on behind its front matter. A YAML file of two documents is none that a runbook may have.
    /// </summary>
    public static bool IsOne(string text)
    {
        text = text.ReplaceLineEndings("\n");
        var end = text.StartsWith(Fence + "\n", StringComparison.Ordinal) ? text.IndexOf("\n" + Fence + "\n", StringComparison.Ordinal) : -1;
        return end >= 0 && !string.IsNullOrWhiteSpace(text[(end + Fence.Length + 2)..]);
    }

    /// <summary>Whether the front matter of a page says that it is a runbook, good or not.</summary>
    public static bool IsRunbook(string text)
    {
        text = text.TrimStart('\uFEFF').ReplaceLineEndings("\n");
        if (!IsOne(text))
            return false;
        var frontMatter = text[Fence.Length..text.IndexOf("\n" + Fence + "\n", StringComparison.Ordinal)];
        return RunbookDialect.ReadYaml(frontMatter, new ProblemList()) is RawMap site && site["runbook"] is not null;
    }

    /// <summary>The parts of a page, whatever its front matter says, with the text that they are cut from; null when they are too many.</summary>
    public static (string Body, MarkdownDocument Page)? Parse(string text)
    {
        text = text.TrimStart('\uFEFF').ReplaceLineEndings("\n");
        var end = text.StartsWith(Fence + "\n", StringComparison.Ordinal) ? text.IndexOf("\n" + Fence + "\n", StringComparison.Ordinal) : -1;
        // Both parts keep their lines.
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

    /// <summary>The runbook, or null with at least one problem recorded.</summary>
    public static RawNode? Read(string text, ProblemList problems)
    {
        text = text.ReplaceLineEndings("\n");
        var end = text.StartsWith(Fence + "\n", StringComparison.Ordinal) ? text.IndexOf("\n" + Fence + "\n", StringComparison.Ordinal) : -1;
        if (end < 0)
            return NoRunbook(problems);
        // Both parts keep their lines.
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

        // A skill of an AI agent has its name and description there.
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
