using System.Net;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// The <c>Host</c> and <c>Match</c> blocks of an OpenSSH client configuration. As in ssh, the first matching value of each option wins.
/// </summary>
internal sealed class SshConfigDocument
{
    /// <summary>The option key shared by <c>ProxyJump</c> and <c>ProxyCommand</c>. Whichever appears first wins.</summary>
    public const string ProxyKey = "proxy";

    /// <summary>The key of the reason why ssh may connect to a host in another way than its other options say.</summary>
    public const string UnknownKey = "unknown";

    private static readonly string[] ConnectionOptions = ["hostname", "port", "user", ProxyKey];

    private static readonly string[] SupportedOptions =
        ["hostname", "port", "user", "identityfile", "hostkeyalias", "canonicalizehostname", "canonicaldomains", "canonicalizemaxdots"];

    private readonly List<SshConfigBlock> _blocks = [new(["*"])];

    // Index the blocks by literal host name. Checking every block for every host would take minutes on large files.
    private readonly Dictionary<string, List<int>> _blocksByName = new(StringComparer.Ordinal);
    private readonly List<int> _wildcardBlocks = [0];
    private readonly Dictionary<string, Dictionary<string, string>> _optionsCache = new(StringComparer.Ordinal);
    private readonly Stack<int> _includingBlocks = new([0]);
    private bool _hasFinalPass;

    /// <summary>The literal host names in file order, each with the line of the first block that lists it.</summary>
    public Dictionary<string, int> HostNames { get; } = new(StringComparer.Ordinal);

    public static SshConfigDocument Parse(string text)
    {
        var blocks = new SshConfigDocument();
        var lineNumber = 0;
        foreach (var raw in text.Split('\n'))
        {
            lineNumber++;
            var line = raw.Trim();
            if (line is SshConfigLogins.IncludeStart or SshConfigLogins.IncludeEnd) blocks.MarkIncludedFile(line, lineNumber);
            if (line.Length == 0 || line[0] == '#') continue;
            var end = line.IndexOfAny([' ', '\t', '=']);
            if (end <= 0) throw new HostFileException(lineNumber, $"'{HostSelector.SanitizeForMessage(line)}' has no value.");
            blocks.ApplyDirective(line[..end].ToLowerInvariant(), line[end..].TrimStart(' ', '\t', '=').Trim(), lineNumber);
        }

        return blocks;
    }

    /// <summary>Returns the effective options for a host.</summary>
    public Dictionary<string, string> GetHostOptions(string name)
    {
        if (_optionsCache.TryGetValue(name, out var options))
            return options;
        _optionsCache[name] = options = new(StringComparer.Ordinal);
        ApplyBlocks(name, name, options, isFinalPass: false);
        var address = ResolveAddress(name, options);
        var canonicalizes = options.GetValueOrDefault("canonicalizehostname")?.ToLowerInvariant() is "yes" or "true" or "always";
        var maxDots = int.TryParse(options.GetValueOrDefault("canonicalizemaxdots"), CultureInfo.InvariantCulture, out var dots) ? dots : 1;
        var isShortName = address.Count(c => c == '.') <= maxDots && !IPAddress.TryParse(address, out _);
        if (canonicalizes && isShortName && options.ContainsKey("canonicaldomains"))
            options.TryAdd(UnknownKey, "CanonicalDomains can change the address");
        if (!canonicalizes && !_hasFinalPass) return options;
        options.TryAdd("hostname", "%h");
        ApplyBlocks(name, address.ToLowerInvariant(), options, isFinalPass: true);
        return options;
    }

    public static string ResolveAddress(string name, Dictionary<string, string> options) => options.TryGetValue("hostname", out var address)
        ? address.Replace("%h", name, StringComparison.Ordinal).Replace("%%", "%", StringComparison.Ordinal) : name;

    /// <param name="matchedName">The name that <c>Host</c> lines are compared with.</param>
    private void ApplyBlocks(string name, string matchedName, Dictionary<string, string> options, bool isFinalPass)
    {
        List<int> namedBlocks = _blocksByName.TryGetValue(matchedName, out var indexes) ? indexes : [];
        // For each block that can apply, the criterion that leaves this open.
        var applied = new Dictionary<int, string?> { [0] = null };
        for (int i = 0, k = 0; i < namedBlocks.Count || k < _wildcardBlocks.Count;)
        {
            // Merge the two lists, which are both in file order.
            var isNamedBlock = i < namedBlocks.Count && (k == _wildcardBlocks.Count || namedBlocks[i] <= _wildcardBlocks[k]);
            var index = isNamedBlock ? namedBlocks[i++] : _wildcardBlocks[k++];
            var block = _blocks[index];
            if (!applied.TryGetValue(block.Parent, out var inherited) || !SshMatchCondition.MatchesPatterns(block.Patterns, matchedName)) continue;
            string? unknown = null;
            if (block.Match?.CanApply(name, ResolveAddress(name, options), options.GetValueOrDefault("user"), isFinalPass, out unknown) == false)
                continue;
            applied[index] = unknown ??= inherited;
            foreach (var (key, value) in block.Values)
            {
                if (unknown is null) options.TryAdd(key, value);
                else if (ConnectionOptions.Contains(key) && !options.ContainsKey(key))
                    options.TryAdd(UnknownKey, $"{unknown} can change the address, port or login");
            }

            if (block.HasInclude && !ConnectionOptions.All(options.ContainsKey))
                options.TryAdd(UnknownKey, "an included file can change the address, port or login. Only `cavra host import` reads those");
        }
    }

    private void ApplyDirective(string key, string value, int line)
    {
        switch (key)
        {
            case "host":
                StartBlock(TokenizeValue(value, line), line);
                break;
            case "match":
                StartBlock(["*"], line);
                _blocks[^1].Match = new(TokenizeValue(value, line));
                _hasFinalPass |= _blocks[^1].Match!.RequestsFinalPass;
                break;
            case "include":
                _blocks[^1].HasInclude = true;
                break;
            // The command is the entire rest of the line.
            case "proxycommand":
                _blocks[^1].Values.TryAdd(ProxyKey, "command " + value);
                break;
            case "userknownhostsfile":
                _blocks[^1].Values.TryAdd(key, string.Join('\n', TokenizeValue(value, line)));
                break;
            case "proxyjump":
                _blocks[^1].Values.TryAdd(ProxyKey, "jump " + TokenizeValue(value, line).FirstOrDefault());
                break;
            case var option when SupportedOptions.Contains(option, StringComparer.Ordinal):
                if (TokenizeValue(value, line) is [var first, ..]) _blocks[^1].Values.TryAdd(option, first);
                break;
        }
    }

    /// <summary>An included file applies only if the block of its <c>Include</c> does, and that block continues after it.</summary>
    private void MarkIncludedFile(string marker, int line)
    {
        if (marker == SshConfigLogins.IncludeStart)
        {
            _includingBlocks.Push(_blocks.Count - 1);
        }
        else if (_includingBlocks.Count > 1)
        {
            StartBlock(["*"], line);
            _includingBlocks.Pop();
        }
    }

    private void StartBlock(List<string> patterns, int line)
    {
        var index = _blocks.Count;
        patterns.RemoveAll(p => p.Length == 0);
        _blocks.Add(new(patterns) { Parent = _includingBlocks.Peek() });
        var names = patterns.Where(p => p[0] != '!' && p.AsSpan().IndexOfAny('*', '?') < 0).ToList();
        foreach (var name in names)
        {
            HostNames.TryAdd(name, line);
            if (!_blocksByName.TryGetValue(name, out var blocks)) _blocksByName[name] = blocks = [];
            blocks.Add(index);
        }

        if (patterns.Exists(p => p.AsSpan().IndexOfAny('*', '?') >= 0)) _wildcardBlocks.Add(index);
    }

    private static List<string> TokenizeValue(string value, int line) => HostFileLineTokenizer.Tokenize(value, ShellDialect.Ssh)
        ?? throw new HostFileException(line, "A closing quotation mark is missing.");

    private sealed record SshConfigBlock(List<string> Patterns)
    {
        public Dictionary<string, string> Values { get; } = new(StringComparer.Ordinal);

        /// <summary>The index of the block that includes this block's file. The first block always applies.</summary>
        public int Parent { get; init; }

        public SshMatchCondition? Match { get; set; }

        /// <summary>Whether the block includes a file, which is not available.</summary>
        public bool HasInclude { get; set; }
    }
}
