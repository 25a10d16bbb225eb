using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>Parses <c>read-only-programs.txt</c>, whose first lines describe the format.</summary>
internal sealed class ReadOnlyProgramTableParser
{
    private readonly Dictionary<string, string> _optionLists = new(StringComparer.Ordinal)
    {
        ["$curl"] = CurlRequestAnalyzer.BodylessOptions,
        ["$psql"] = SqlClientAnalyzer.Psql.QuerySyntax.Options,
        ["$mysql"] = SqlClientAnalyzer.MySql.QuerySyntax.Options,
        ["$sqlite3"] = SqlClientAnalyzer.Sqlite.QuerySyntax.Options,
    };

    /// <exception cref="FormatException">A line is invalid.</exception>
    public static ReadOnlyProgramTable Parse(string text)
    {
        var root = new ReadOnlyProgramTableParser().ReadEntries(text);
        var rules = new Dictionary<string, List<ReadOnlyProgramRule>>(StringComparer.Ordinal);
        foreach (var entry in root.Children)
        {
            var rule = CreateRule(entry, root);
            foreach (var name in entry.Names)
            {
                if (!rules.TryAdd(name, [rule]))
                    rules[name].Add(rule);
            }
        }

        return new ReadOnlyProgramTable(rules);
    }

    private Entry ReadEntries(string text)
    {
        List<Entry> open = [new Entry([])];
        foreach (var (index, line) in text.Split('\n').Index())
        {
            var content = line.Trim();
            var depth = (line.Length - line.AsSpan().TrimStart(' ').Length) / 2;
            if (content is "" or ['#', ..])
                continue;
            if (depth >= open.Count || !TryReadLine(content, depth, open))
                throw new FormatException($"Line {index + 1} of the table of read-only programs is invalid: {content}");
        }

        return open[0];
    }

    private bool TryReadLine(string line, int depth, List<Entry> open)
    {
        open.RemoveRange(depth + 1, open.Count - depth - 1);
        var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var namesEnd = Array.FindIndex(words, word => word[^1] == ':') + 1;
        if (namesEnd > 0 && ExpandOptions(words[namesEnd..]) is { } options)
        {
            var entry = new Entry([.. words[..namesEnd].Select(name => name.TrimEnd(':'))]) { Options = options };
            open[depth].Children.Add(entry);
            open.Add(entry);
            return true;
        }

        return depth == 0
            ? words is [['$', ..], "=", ..] && ExpandOptions(words[2..]) is { } list && _optionLists.TryAdd(words[0], list)
            : namesEnd == 0 && words.Length > 1 && TryReadAttribute(open[depth], words[0], words[1..]);
    }

    private bool TryReadAttribute(Entry entry, string keyword, string[] words)
    {
        if (ExpandOptions(words) is not { } text)
            return false;
        switch (keyword)
        {
            case "options":
                entry.Options += " " + text;
                return true;
            case "shared":
                entry.Shared += " " + text;
                return true;
            case "unproven":
                entry.Unproven += " " + text;
                return true;
            case "requires":
                entry.Requires += " " + text;
                return true;
            case "operands":
                entry.Operands.AddRange(text.Split(", ").Select(pattern => pattern == "-" ? "" : pattern));
                return true;
            case "check" or "proof" when ReadOnlyArgumentChecks.FindByName(text) is { } check:
                (keyword == "check" ? entry.Checks : entry.ProofChecks).Add(check);
                return true;
            case "is" when Enum.TryParse<ProgramTraits>(string.Join(',', words), ignoreCase: true, out var traits):
                entry.Traits |= traits;
                return true;
            default:
                return false;
        }
    }

    /// <summary>Joins the words and replaces the names of lists. Returns null if a list is not defined.</summary>
    private string? ExpandOptions(string[] words) => Array.Exists(words, word => word[0] == '$' && !_optionLists.ContainsKey(word))
        ? null
        : string.Join(' ', words.Select(word => word[0] == '$' ? _optionLists[word] : word));

    private static ReadOnlyProgramRule CreateRule(Entry entry, Entry parent)
    {
        entry.Shared += parent.Shared;
        entry.Unproven += parent.Unproven;
        if (!entry.Traits.HasFlag(ProgramTraits.Custom))
            entry.Traits |= parent.Traits & ProgramTraits.Getopt;
        var proven = (entry.Options + entry.Shared).Trim();
        string[] options = entry.Unproven == "" || entry.Traits.HasFlag(ProgramTraits.Exact) ? [proven]
            : [proven, entry.Unproven == " *" ? "*" : proven + entry.Unproven];
        var operands = entry.Operands.Count == 0 ? null : string.Join(',', entry.Operands);
        var isOrdered = (entry.Traits & (ProgramTraits.Ordered | ReadOnlyProgramRule.StartsCommand)) != ProgramTraits.None;
        var subcommands = new Dictionary<string, ReadOnlyProgramRule>(StringComparer.Ordinal);
        foreach (var child in entry.Children)
        {
            var rule = CreateRule(child, entry);
            foreach (var name in child.Names)
                subcommands.Add(name, rule);
        }

        return new ReadOnlyProgramRule
        {
            Syntaxes = Array.ConvertAll(options, list => new ReadOnlyCommandSyntax(list, operands, entry.Requires, EndsAtOperand: isOrdered)),
            Prefixes = subcommands.Count == 0 ? [] : Array.ConvertAll(options, list => new ReadOnlyCommandSyntax(list, EndsAtOperand: true)),
            Subcommands = subcommands,
            Traits = entry.Traits,
            Checks = [.. entry.Checks],
            ProofChecks = [.. entry.ProofChecks],
        };
    }

    private sealed class Entry(string[] names)
    {
        public string[] Names => names;

        public string Options { get; set; } = "";

        public string Shared { get; set; } = "";

        public string Unproven { get; set; } = "";

        public string Requires { get; set; } = "";

        public ProgramTraits Traits { get; set; }

        public List<string> Operands { get; } = [];

        public List<Predicate<ParsedCommandArguments>> Checks { get; } = [];

        public List<Predicate<ParsedCommandArguments>> ProofChecks { get; } = [];

        public List<Entry> Children { get; } = [];
    }
}
