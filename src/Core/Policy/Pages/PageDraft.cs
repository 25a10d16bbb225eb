using System.Text.RegularExpressions;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Policy.Pages;

/// <summary>A command of an investigation, as it was typed.</summary>
/// <param name="Text">The command; null for a stored runbook.</param>
/// <param name="Hosts">Its hosts as they were typed: names and selectors.</param>
public sealed record DoneCommand(string? Text, ImmutableArray<string> Hosts)
{
    /// <summary>The stored runbook that ran in place of a command.</summary>
    public string? Runbook { get; init; }

    /// <summary>The account that it became.</summary>
    public string? Become { get; init; }

    /// <summary>What undoes it.</summary>
    public string? Rollback { get; init; }

    /// <summary>Why nothing undoes it.</summary>
    public string? NoRollback { get; init; }

    /// <summary>Whether it worked.</summary>
    public bool Worked { get; init; } = true;

    /// <summary>The end of what it printed.</summary>
    public string Output { get; init; } = "";
}

/// <summary>What somebody said between the commands.</summary>
public sealed record Said(string Author, string Text);

/// <summary>What was done in a night, from which a page is made.</summary>
/// <param name="Title">What was wrong.</param>
/// <param name="Environment">Where it was: <c>prod</c>.</param>
/// <param name="Done">Commands (<see cref="DoneCommand"/>) and what people said (<see cref="Said"/>), in order.</param>
public sealed record DraftSource(string Id, string Title, string Environment, IReadOnlyList<object> Done)
{
    /// <summary>What the alert brought, by name.</summary>
    public IReadOnlyDictionary<string, string> Alert { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The page that lay beside it.</summary>
    public string? Page { get; init; }
}

/// <summary>
/// Writes the page of a night: the commands that worked, once each, with what people said before them, and <c>&lt;name&gt;</c> for what came from the
/// alert or an earlier output. What people said stands in quotes, where nothing is a command.
/// </summary>
public static partial class PageDraft
{
    private const int MaxTitle = 150;
    private const int MaxId = 40;

    /// <summary>A runbook's id made of words.</summary>
    public static string IdFor(string words)
    {
        var id = NoIdCharacters().Replace(words.ToLowerInvariant(), "-").Trim('-');
        return "rb-" + (id.Length == 0 ? "draft" : id.Length <= MaxId ? id : id[..MaxId].Trim('-'));
    }

    /// <summary>The page.</summary>
    public static string Write(DraftSource source)
    {
        var commands = source.Done.OfType<DoneCommand>().ToList();
        var worked = commands.Where(c => c.Worked).ToList();
        var values = new DraftValues(source.Alert);
        var server = Server(worked);
        var known = PageFindings.Of(source.Page ?? "").Where(f => f.Kind is not (PageFindingKind.Text or PageFindingKind.Instruction)).ToList();
        var page = new StringBuilder();
        Front(page, source, server);
        // A heading that asks has its answers below it: the commands would become ways to choose from.
        page.Append(CultureInfo.InvariantCulture, $"\n# {Line(source.Title).TrimEnd('?', ' ')}\n");
        var seen = new HashSet<(string?, string?, string)>();
        var said = new List<Said>();
        foreach (var entry in source.Done)
        {
            if (entry is Said words)
                said.Add(words);
            if (entry is not DoneCommand command)
                continue;
            if (command.Worked && seen.Add((command.Text, command.Runbook, string.Join(' ', command.Hosts))))
            {
                Step(page, command, said, values, server, known.Find(f => DraftValues.Fits(f.Text, command.Text)));
                said.Clear();
            }

            values.Saw(command);
        }

        foreach (var words in said)
            Quote(page, words);
        Rest(page, commands.Where(c => !c.Worked && !seen.Contains((c.Text, c.Runbook, string.Join(' ', c.Hosts)))));
        return page.ToString();
    }

    /// <summary>The one host that people named: next time it is another one.</summary>
    private static string? Server(List<DoneCommand> commands)
    {
        var named = commands.SelectMany(c => c.Hosts).Where(h => !h.Contains('=', StringComparison.Ordinal)).Distinct(StringComparer.Ordinal);
        return named.ToList() is [var only] ? only : null;
    }

    private static void Front(StringBuilder page, DraftSource source, string? server)
    {
        page.Append(CultureInfo.InvariantCulture, $"---\nrunbook:\n  id: {source.Id}\n  environments: [{source.Environment}]\n");
        if (server is not null)
            page.Append(CultureInfo.InvariantCulture, $"  inputs: [{{name: server, type: hosts, default: {server}}}]\n");
        page.Append("---\n");
    }

    private static void Step(
        StringBuilder page, DoneCommand command, IEnumerable<Said> said, DraftValues values, string? server, PageFinding? known)
    {
        if (command.Text is not { } text)
        {
            page.Append(CultureInfo.InvariantCulture, $"\n## {command.Runbook}\n");
            Quotes(page, said);
            page.Append(CultureInfo.InvariantCulture, $"\n1. Run `{command.Runbook}`.\n");
            return;
        }

        var script = known is null ? values.Fill(text) : values.Take(known.Text, text);
        page.Append(CultureInfo.InvariantCulture, $"\n## {(known is { Heading.Length: > 0 } ? Line(known.Heading) : Heading(script))}\n");
        Quotes(page, said);
        var options = new List<string>();
        if (command.Hosts is { IsDefaultOrEmpty: false } hosts)
            options.Add("# hosts: " + (hosts is [var only] ? Host(only) : $"[{string.Join(", ", hosts.Select(Host))}]"));
        if (command.Become is { } account)
            options.Add("# become: " + account);
        if (command.NoRollback is not null)
            options.Add("# irreversible: true");
        Block(page, options, script);
        if (command.NoRollback is { } why)
            page.Append(CultureInfo.InvariantCulture, $"\n> No rollback: {Line(why)}\n");
        else if (command.Rollback is { } rollback)
            Undo(page, values.Fill(rollback), text.Split().Except(script.Split(), StringComparer.Ordinal));
        else if (!ReadingProof.Reads(AdHocRunbook.CommandOf(text), PolicyData.Default))
            Block(page, ["# rollback"], "");

        string Host(string host) => host == server ? "<server>" : host;
    }

    /// <param name="replaced">Words of the command that another run fills in.</param>
    private static void Undo(StringBuilder page, string rollback, IEnumerable<string> replaced)
    {
        // It would undo that night's change, and not the next one's.
        var isOfThatNight = replaced.Select(word => word.TrimEnd('/').Split('/')[^1])
            .Any(name => name.Length > 0 && rollback.Contains(name, StringComparison.Ordinal));
        if (isOfThatNight)
            page.Append(CultureInfo.InvariantCulture, $"\n> Rollback used in the investigation: {string.Join("\n> ", rollback.Split('\n'))}\n");
        Block(page, ["# rollback"], isOfThatNight ? "" : rollback);
    }

    private static void Block(StringBuilder page, IReadOnlyList<string> options, string script)
    {
        var longest = Backquotes().Matches(script).Select(m => m.Length).DefaultIfEmpty(2).Max();
        var fence = new string('`', Math.Max(3, longest + 1));
        page.Append(CultureInfo.InvariantCulture, $"\n{fence}sh\n");
        foreach (var option in options)
            page.Append(option).Append('\n');
        // What a script says in its first comment is no option of the step.
        if (script.StartsWith('#'))
            page.Append('\n');
        if (script.Length > 0)
            page.Append(script.Trim('\n')).Append('\n');
        page.Append(fence).Append('\n');
    }

    private static void Rest(StringBuilder page, IEnumerable<DoneCommand> others)
    {
        var lines = others.Select(c => c.Text ?? c.Runbook!).Distinct(StringComparer.Ordinal).ToList();
        if (lines.Count == 0)
            return;
        page.Append("\n## Other commands from the investigation\n");
        foreach (var line in lines)
            page.Append(CultureInfo.InvariantCulture, $"\n> {string.Join("\n> ", line.Split('\n'))}\n");
    }

    private static void Quotes(StringBuilder page, IEnumerable<Said> said)
    {
        foreach (var words in said)
            Quote(page, words);
    }

    private static void Quote(StringBuilder page, Said words) =>
        page.Append(CultureInfo.InvariantCulture, $"\n> {string.Join("\n> ", words.Text.ReplaceLineEndings("\n").Trim().Split('\n'))} ({words.Author})\n");

    private static string Heading(string script)
    {
        var name = AdHocRunbook.NameOf(script).Replace('`', '\'');
        return $"`{(name.Length <= MaxTitle ? name : name[..(MaxTitle - 4)] + " ...")}`";
    }

    private static string Line(string text) => string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).TrimStart('#', ' ');

    [GeneratedRegex("[^a-z0-9]+", RegexOptions.None, 1000)]
    private static partial Regex NoIdCharacters();

    [GeneratedRegex("`+", RegexOptions.None, 1000)]
    private static partial Regex Backquotes();
}
