using System.Text.RegularExpressions;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Policy.Pages;

/// <summary>A command that was run during an investigation, as the user typed it.</summary>
/// <param name="Text">The command text, or null if a stored runbook was run instead.</param>
/// <param name="Hosts">The host names and selectors, as typed.</param>
public sealed record DoneCommand(string? Text, ImmutableArray<string> Hosts)
{
    /// <summary>The stored runbook that ran instead of a command.</summary>
    public string? Runbook { get; init; }

    /// <summary>The user that the command ran as.</summary>
    public string? Become { get; init; }

    /// <summary>The command that rolls this command back.</summary>
    public string? Rollback { get; init; }

    /// <summary>The reason why the command has no rollback.</summary>
    public string? NoRollback { get; init; }

    public bool Worked { get; init; } = true;

    /// <summary>The tail of the command's output.</summary>
    public string Output { get; init; } = "";
}

/// <summary>A comment that a user wrote between the commands of an investigation.</summary>
public sealed record Said(string Author, string Text);

/// <summary>The investigation from which a Markdown runbook is drafted.</summary>
/// <param name="Title">A description of the incident.</param>
/// <param name="Environment">The environment name, such as <c>prod</c>.</param>
/// <param name="Done">The <see cref="DoneCommand"/> and <see cref="Said"/> entries, in chronological order.</param>
public sealed record DraftSource(string Id, string Title, string Environment, IReadOnlyList<object> Done)
{
    /// <summary>The alert's values, by name.</summary>
    public IReadOnlyDictionary<string, string> Alert { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The Markdown runbook that was attached to the investigation, if any.</summary>
    public string? Page { get; init; }
}

/// <summary>
/// Drafts a Markdown runbook from an investigation. Each successful command appears once, after the comments that preceded it. Values from
/// the alert or from earlier output become <c>&lt;name&gt;</c> placeholders. Comments become block quotes, so they are never parsed as
/// commands.
/// </summary>
public static partial class PageDraft
{
    private const int MaxTitle = 150;
    private const int MaxId = 40;

    /// <summary>Derives a runbook ID from free text.</summary>
    public static string IdFor(string words)
    {
        var id = NoIdCharacters().Replace(words.ToLowerInvariant(), "-").Trim('-');
        return "rb-" + (id.Length == 0 ? "draft" : id.Length <= MaxId ? id : id[..MaxId].Trim('-'));
    }

    public static string Write(DraftSource source)
    {
        var commands = source.Done.OfType<DoneCommand>().ToList();
        var worked = commands.Where(c => c.Worked).ToList();
        var values = new DraftValues(source.Alert);
        var server = Server(worked);
        var known = PageFindings.Of(source.Page ?? "").Where(f => f.Kind is not (PageFindingKind.Text or PageFindingKind.Instruction)).ToList();
        var page = new StringBuilder();
        Front(page, source, server);
        // Strip the question mark: under a question heading, the commands would be parsed as alternatives to choose from.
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

    /// <summary>
    /// Returns the host name if the commands name exactly one host. That host becomes an input, because the next incident will affect a
    /// different host.
    /// </summary>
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

    /// <summary>Appends a rollback block, which is left empty if the rollback refers to a value that was replaced by a placeholder.</summary>
    /// <param name="replaced">The words of the command that were replaced by placeholders.</param>
    private static void Undo(StringBuilder page, string rollback, IEnumerable<string> replaced)
    {
        // A rollback with incident-specific values would revert the original change instead of the next run's change.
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
        // Add a blank line so that the script's leading comment is not parsed as a step option.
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
