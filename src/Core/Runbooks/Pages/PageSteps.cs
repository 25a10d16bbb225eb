using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Markdig.Syntax;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Converts the body of a Markdown runbook to steps, in document order.</summary>
/// <param name="text">The Markdown source, from which prose is copied verbatim.</param>
/// <param name="runbook">The runbook fields from the front matter.</param>
/// <param name="problems">Collects errors.</param>
internal sealed partial class PageSteps(string text, RawMap runbook, ProblemList problems)
{
    private const int MaxName = 200;
    private const string NoWayBack =
        "add the rollback command for the previous block, or delete this block and add # irreversible: true at the top of the previous block";

    /// <summary>The enclosing headings, each with its level and the condition that applies to the steps under it.</summary>
    private readonly Stack<(int Level, string? When)> _open = new();
    private readonly PageValues _values = new(runbook);
    private readonly PageFolder _folder = new();

    /// <summary>The hosts of the most recent command, which its rollback also runs on.</summary>
    private string _hosts = "";
    private PageDoubts _doubts = new([]);

    /// <summary>The paragraph before the next command, and the condition generated from that paragraph, if any.</summary>
    private (string Text, string? Holds) _before = ("", null);
    private readonly List<string> _prose = [];

    /// <summary>The manual items of a numbered list that were collected since the last command.</summary>
    private readonly List<(Mark Mark, string Text)> _manual = [];
    private (string Name, Mark Mark) _heading = ("Step", Mark.Start);
    private (int Level, string Id, Mark Mark, string Name, string[] Answers)? _question;
    private int _number;

    /// <summary>The text of the first heading.</summary>
    public RawScalar? Title { get; private set; }

    /// <summary>The prose between the first and second headings.</summary>
    public RawScalar? Introduction { get; private set; }

    public List<RawMap> Steps { get; } = [];

    /// <summary>Returns the runbook's inputs, both declared and inferred from placeholders.</summary>
    public RawList? Inputs(Mark mark) => _values.Inputs(mark);

    private string When => string.Join(" && ", _open.Reverse().Select(o => o.When).OfType<string>());

    public void Read(MarkdownDocument page)
    {
        foreach (var field in page.Descendants<FencedCodeBlock>().SelectMany(b => PageBlock.Of(b, new ProblemList())?.Fields ?? []))
            _values.Declare(field);
        var headings = page.OfType<HeadingBlock>().ToList();
        _doubts = new([.. headings.Select(h => (h.Level, NameOf(h)))]);
        foreach (var block in page)
        {
            if (block is HeadingBlock heading)
                Begin(heading, headings);
            else if (block is ListBlock { IsOrdered: true } list)
                Items(list);
            else
                Take(block, _heading.Name);
        }

        EndManual();
    }

    private void Begin(HeadingBlock heading, List<HeadingBlock> all)
    {
        EndManual();
        var (name, mark) = (NameOf(heading), new Mark(heading.Line + 1, 1));
        _before = ("", null);
        _doubts.Begin(heading.Level, name);
        if (Title is null)
            Title = Raw.Text(mark, Short(name));
        else if (Introduction is null && Steps.Count == 0 && _prose.Count > 0)
            Introduction = Raw.Text(mark, string.Join("\n\n", _prose));
        while (_open.Count > 0 && _open.Peek().Level >= heading.Level)
            _open.Pop();
        if (_question is { } asked && heading.Level > asked.Level)
        {
            if (asked.Answers.Length > 0 && _prose is var said && Steps.All(s => new RawReader(s).Text("id") != asked.Id))
                Steps.Add(Manual(asked.Mark, asked.Name, said.Count > 0 ? string.Join("\n\n", said) : asked.Name, asked.Id, asked.Answers));
            if (asked.Answers.Contains(name))
                _open.Push((heading.Level, $"steps.{asked.Id}.answer == '{name.Replace("'", "\\'", StringComparison.Ordinal)}'"));
        }
        else if (_question is { } over && heading.Level <= over.Level)
        {
            _question = null;
        }

        _heading = (name, mark);
        _prose.Clear();
        if (name.EndsWith('?') && Answers(heading, all) is { Length: > 0 } answers)
            _question = (heading.Level, string.Create(CultureInfo.InvariantCulture, $"question{++_number}"), mark, name, answers);
    }

    /// <summary>Returns the answers to a question heading, which are the names of its direct subheadings.</summary>
    private string[] Answers(HeadingBlock question, List<HeadingBlock> all)
    {
        var below = all.Skip(all.IndexOf(question) + 1).TakeWhile(h => h.Level > question.Level).ToList();
        return below.Count == 0 ? []
            : [.. below.Where(h => h.Level == below[0].Level).Select(NameOf).Distinct(StringComparer.Ordinal)];
    }

    private void Items(ListBlock list)
    {
        foreach (var item in list.OfType<ListItemBlock>())
        {
            if (!item.OfType<FencedCodeBlock>().Any(b => PageBlock.Of(b, new ProblemList()) is not null))
            {
                if (item.OfType<FencedCodeBlock>().FirstOrDefault(b => PageBlock.WayBackByHand(b) is not null) is { } undo)
                {
                    // A manual rollback applies only to its own list item, so make that item a separate step.
                    EndManual();
                    var (before, behind) = (text[item.Span.Start..undo.Span.Start], text[(undo.Span.End + 1)..(item.Span.End + 1)]);
                    _manual.Add((new Mark(item.Line + 1, 1), (before.Trim() + "\n\n" + behind.Trim()).Trim()));
                    EndManual();
                    UndoByHand(undo);
                    continue;
                }

                _manual.Add((new Mark(item.Line + 1, 1), Cut(item)));
                continue;
            }

            EndManual();
            _prose.Clear();
            var name = item.OfType<ParagraphBlock>().FirstOrDefault() is { } first ? FirstSentence(Cut(first)) : _heading.Name;
            foreach (var block in item)
                Take(block, name);
            _before = ("", null);
        }

        // Flush now, so that a command after the list is a separate step from the list's last item.
        EndManual();
    }

    private void Take(Block block, string name)
    {
        if (block is FencedCodeBlock code && PageBlock.Of(code, problems) is { } commands)
        {
            EndManual();
            if (commands.IsRollback)
                UndoBy(commands);
            else if (PageWords.NoStep(commands.Script) is { } never)
                ByHand(commands, name, never);
            else
                Run(commands, name);
            return;
        }

        if (block is ParagraphBlock)
            _before = (Cut(block), null);
        if (block is not FencedCodeBlock words || !UndoByHand(words))
            _prose.Add(Cut(block));
    }

    /// <summary>
    /// Attaches a <c># rollback</c> text block as the rollback of the previous step. Returns false unless the block directly follows a
    /// simple manual step.
    /// </summary>
    private bool UndoByHand(FencedCodeBlock block)
    {
        if (PageBlock.WayBackByHand(block) is not { } words || _prose.Count > 0 || _manual.Count > 0
            || Steps is not [.., var done] || done["ask"] is null
            || done["answers"] is not null || done["outputs"] is not null || done["rollback"] is not null)
            return false;
        var mark = new Mark(block.Line + 1, 1);
        Add(done, "rollback", Raw.Map(mark, ("ask", Raw.Text(mark, Cut(words, 8000)))));
        return true;
    }

    private void Add(RawMap step, string name, RawNode value) =>
        Steps[^1] = step with { Fields = [.. step.Fields, new RawField(value.Mark, name, value)] };

    /// <summary>Adds a manual step for a code block that cannot run unattended.</summary>
    private void ByHand(PageBlock block, string name, string why)
    {
        _prose.Add($"By hand, because {why}:\n\n```sh\n{block.Script}\n```");
        Steps.Add(Manual(block.Mark, name, string.Join("\n\n", _prose), null, []));
        _doubts.Follow(block.Script);
        _folder.Follow(block.Script, HostsOf(block), When);
        _prose.Clear();
    }

    /// <summary>
    /// If the preceding text states a condition, adds a yes/no question for the operator and returns a <c>when</c> expression for its
    /// answer. Otherwise returns null.
    /// </summary>
    private string? Holds(PageBlock block)
    {
        if (_before.Holds is null && PageWords.Condition(_before.Text) is { } condition)
        {
            var id = string.Create(CultureInfo.InvariantCulture, $"question{++_number}");
            var ask = $"{_before.Text}\n\nIs this so? Then the next step runs:\n\n```sh\n{_folder.From(block.Script, HostsOf(block), When)}\n```";
            Steps.Add(Manual(block.Mark, FirstSentence(condition), ask, id, ["yes", "no"]));
            _before.Holds = $"steps.{id}.answer == 'yes'";
        }

        return _before.Holds;
    }

    private void Run(PageBlock block, string name)
    {
        Check(block);
        // Use a level deeper than any heading, so that the condition applies only to this block.
        _open.Push((int.MaxValue, Holds(block)));
        Add(block, name);
        _open.Pop();
    }

    private void Add(PageBlock block, string name)
    {
        var hosts = _hosts = HostsOf(block);
        if (_doubts.Of(_before.Text, hosts.Length > 0, block.Fields.Any(f => f.Name == "become")) is { } doubt)
            problems.Add(block.Mark, "steps", $"{char.ToUpperInvariant(doubt[0])}{doubt[1..]}.", OpenPoint.Code);
        var typed = _folder.From(block.Script, hosts, When);
        _folder.Follow(block.Script, hosts, When);
        if (_folder.IsTooFar(hosts))
            problems.Add(block.Mark, "steps", "The preceding `cd` commands produce a path that is too long. Start this block with `cd /...`.");
        if (_values.Missing([typed], When) is { Count: > 0 } missing)
            Steps.Add(_values.Ask(block.Mark, missing, When));
        var id = string.Create(CultureInfo.InvariantCulture, $"block{++_number}");
        var set = PageValues.SetBy(block.Script);
        var script = _values.WithVariables(_values.Fill(typed));
        // Print the variables that the block sets. Later blocks read them from the step's output, where people can also see them.
        if (set.Count > 0)
            script += "\n" + string.Join('\n', set.Select(v => $"printf '{v}=%s\\n' \"${v}\""));
        var when = When;
        Steps.Add(Raw.Map(
            block.Mark,
            [
                ("name", Raw.Text(block.Mark, Unique(name))),
                ("id", Raw.Text(block.Mark, id)),
                ("description", _prose.Count == 0 ? null : Raw.Text(block.Mark, Cut(string.Join("\n\n", _prose), 2000))),
                .. Command(block.Mark, script),
                ("outputs", set.Count == 0 ? null : Raw.List(block.Mark, set.Select(v => Raw.Map(
                    block.Mark, ("name", Raw.Text(block.Mark, v)), ("pattern", Raw.Text(block.Mark, $"(?m)^{v}=(.*)$")))))),
                ("when", when.Length == 0 ? null : Raw.Text(block.Mark, when)),
                .. block.Fields.Select(f => (f.Name, (RawNode?)(f.Value is RawScalar value
                    ? value with { Text = _values.Fill(value.Text) }
                    : f.Value))),
            ]));
        _values.Keep(id, set);
        _prose.Clear();
    }

    private void UndoBy(PageBlock block)
    {
        Check(block);
        if (Steps.Count == 0 || Steps[^1]["command"] is null || Steps[^1]["rollback"] is not null)
        {
            problems.Add(block.Mark, "steps", "This block is marked as a rollback, but there is no previous block to roll back.");
            return;
        }

        var undone = Steps[^1];
        if (block.Script.Trim().Length == 0)
        {
            // An empty rollback block becomes an open point if the runbook can run in prod, where a rollback is mandatory. Otherwise the
            // step has no rollback.
            if (!runbook.Fields.Any(f => f.Name == "environments") || new RawReader(runbook).Values("environments").Contains("prod"))
                Add(undone, "open_points", Raw.List(block.Mark, [Raw.Text(block.Mark, NoWayBack)]));
            return;
        }

        var typed = _folder.From(block.Script, _hosts, When);
        var rollback = Raw.Map(block.Mark, Command(block.Mark, _values.WithVariables(_values.Fill(typed))));
        Add(undone, "rollback", rollback);
    }

    private void Check(PageBlock block)
    {
        if (_values.Unset(block.Script) is { } unset)
            problems.Add(block.Mark, "steps",
                $"${unset} is not set before this block. Set it in an earlier block, or write <{unset.ToLowerInvariant()}> to prompt for it.");
    }

    private static string HostsOf(PageBlock block) => string.Join(' ', block.Hosts);

    private static IEnumerable<(string Name, RawNode? Value)> Command(Mark mark, string script)
    {
        var (words, text) = AdHocRunbook.Typed(script);
        return words is not null
            ? [("command", Raw.List(mark, words.Select(w => Raw.Text(mark, w))))]
            : [("command", Raw.Text(mark, text)), ("shell", Raw.Yes(mark))];
    }

    /// <summary>Combines the pending consecutive manual list items into one manual step.</summary>
    private void EndManual()
    {
        if (_manual.Count == 0)
            return;
        var (mark, first) = _manual[0];
        var list = string.Join("\n\n", _manual.Select(m => m.Text));
        var name = _manual.Count == 1 ? FirstSentence(ItemNumber().Replace(first, "")) : _heading.Name;
        Steps.Add(Manual(mark, name, _prose.Count == 0 ? list : string.Join("\n\n", _prose) + "\n\n" + list, null, []));
        _manual.Clear();
        _prose.Clear();
    }

    private RawMap Manual(Mark mark, string name, string ask, string? id, string[] answers)
    {
        var when = When;
        return Raw.Map(
            mark,
            ("name", Raw.Text(mark, Unique(name))),
            ("id", id is null ? null : Raw.Text(mark, id)),
            ("ask", Raw.Text(mark, Cut(ask, 8000))),
            ("answers", answers.Length == 0 ? null : Raw.List(mark, answers.Select(a => Raw.Text(mark, a)))),
            ("when", when.Length == 0 ? null : Raw.Text(mark, when)));
    }

    private string Unique(string name)
    {
        var taken = Steps.Count(s => new RawReader(s).Text("name") is { } other && (other == name || other.StartsWith(name + " (", StringComparison.Ordinal)));
        return taken == 0 ? Short(name) : Short(string.Create(CultureInfo.InvariantCulture, $"{name} ({taken + 1})"));
    }

    private string NameOf(HeadingBlock heading) => Plain(Cut(heading).TrimStart('#').Trim());

    private string Cut(Block block) => text.Substring(block.Span.Start, block.Span.Length).Trim();

    private static string Cut(string words, int most) => words.Length <= most ? words : words[..(most - 4)] + " ...";

    private static string Short(string name) => Cut(name, MaxName);

    /// <summary>Removes Markdown formatting from a heading or sentence, and splits <c>{{</c> so that it is not parsed as a template.</summary>
    private static string Plain(string markdown) =>
        Marks().Replace(markdown, m => m.Groups["link"].Success ? m.Groups["link"].Value : "").Replace("{{", "{ {", StringComparison.Ordinal).Replace('\n', ' ').Trim();

    private static string FirstSentence(string markdown)
    {
        var plain = Plain(markdown);
        var end = plain.IndexOf(". ", StringComparison.Ordinal);
        return Short((end < 0 ? plain : plain[..end]).TrimEnd('.', ':'));
    }

    [GeneratedRegex(@"\[(?<link>[^\]]*)\]\([^)]*\)|[`*]", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Marks();

    [GeneratedRegex(@"^\d+[.)]\s+", RegexOptions.None, 1000)]
    private static partial Regex ItemNumber();
}
