using System.IO.Enumeration;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// The <c>Host</c> and <c>Match</c> blocks of an OpenSSH client configuration. As in ssh, the first matching value of each option wins.
/// </summary>
internal sealed class SshBlocks
{
    /// <summary>The option key shared by <c>ProxyJump</c> and <c>ProxyCommand</c>. Whichever appears first wins.</summary>
    public const string Proxy = "proxy";

    private static readonly string[] Known = ["hostname", "port", "user"];
    private readonly List<Block> _blocks = [new(["*"])];

    // Index the blocks by literal host name. Checking every block for every host would take minutes on large files.
    private readonly Dictionary<string, List<int>> _byName = new(StringComparer.Ordinal);
    private readonly List<int> _withPatterns = [0];
    private readonly Dictionary<string, Dictionary<string, string>> _known = new(StringComparer.Ordinal);

    /// <summary>The literal host names in file order, each with the line of the first block that lists it.</summary>
    public Dictionary<string, int> Names { get; } = new(StringComparer.Ordinal);

    public static SshBlocks Read(string text, HostFileBuilder found)
    {
        var blocks = new SshBlocks();
        var number = 0;
        foreach (var raw in text.Split('\n'))
        {
            number++;
            var line = raw.Trim();
            if (line.Length == 0 || line[0] == '#') continue;
            var end = line.IndexOfAny([' ', '\t', '=']);
            if (end <= 0) throw new HostFileException(number, $"'{HostSelector.Shown(line)}' has no value.");
            blocks.Take(line[..end].ToLowerInvariant(), line[end..].TrimStart(' ', '\t', '=').Trim(), number, found);
        }

        return blocks;
    }

    /// <summary>Returns the effective options for a host.</summary>
    public Dictionary<string, string> Of(string name)
    {
        if (_known.TryGetValue(name, out var options)) return options;
        _known[name] = options = new(StringComparer.Ordinal);
        List<int> own = _byName.TryGetValue(name, out var found) ? found : [];
        for (int i = 0, k = 0; i < own.Count || k < _withPatterns.Count;)
        {
            // Merge the two lists, which are both in file order.
            var isOwn = i < own.Count && (k == _withPatterns.Count || own[i] <= _withPatterns[k]);
            var block = _blocks[isOwn ? own[i++] : _withPatterns[k++]];
            if (block.Values.Count == 0 || !block.Fits(name)) continue;
            foreach (var (key, value) in block.Values) options.TryAdd(key, value);
        }

        return options;
    }

    private void Take(string key, string value, int line, HostFileBuilder found)
    {
        switch (key)
        {
            case "host":
                Begin(Words(value, line), line);
                break;
            case "match":
                var words = Words(value, line);
                var isAll = words is ["all"];
                if (!isAll && words is not ["originalhost", _]) found.Warn("Match blocks were skipped.");
                Begin(isAll ? ["*"] : words is ["originalhost", var names] ? [.. names.Split(',')] : [], 0);
                break;
            case "include":
                found.Warn("Included files were skipped; import them separately.");
                break;
            // The command is the entire rest of the line.
            case "proxycommand":
                _blocks[^1].Values.TryAdd(Proxy, "command " + value);
                break;
            case "proxyjump":
                _blocks[^1].Values.TryAdd(Proxy, "jump " + Words(value, line).FirstOrDefault());
                break;
            case var option when Known.Contains(option, StringComparer.Ordinal):
                if (Words(value, line) is [var first, ..]) _blocks[^1].Values.TryAdd(option, first);
                break;
        }
    }

    private void Begin(List<string> patterns, int line)
    {
        var index = _blocks.Count;
        _blocks.Add(new(patterns));
        var names = patterns.Where(p => p.Length > 0 && p[0] != '!' && p.AsSpan().IndexOfAny('*', '?') < 0).ToList();
        foreach (var name in names)
        {
            if (line > 0) Names.TryAdd(name, line);
            if (!_byName.TryGetValue(name, out var blocks)) _byName[name] = blocks = [];
            blocks.Add(index);
        }

        if (patterns.Exists(p => p.AsSpan().IndexOfAny('*', '?') >= 0)) _withPatterns.Add(index);
    }

    private static List<string> Words(string value, int line) => ShellWords.Split(value, ShellDialect.Ssh)
        ?? throw new HostFileException(line, "A closing quotation mark is missing.");

    private sealed record Block(List<string> Patterns)
    {
        public Dictionary<string, string> Values { get; } = new(StringComparer.Ordinal);

        public bool Fits(string name)
        {
            var fits = false;
            foreach (var pattern in Patterns)
            {
                if (pattern[0] != '!') fits |= Matches(pattern, name);
                else if (pattern.Length > 1 && Matches(pattern[1..], name)) return false;
            }

            return fits;
        }

        private static bool Matches(string pattern, string name) =>
            (pattern[0] == name[0] || pattern[0] is '*' or '?') && FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false);
    }
}
