using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>A call of grep whose options are all known.</summary>
internal sealed class GrepCall
{
    private const string MatchLetters = "EFGPivwxza";
    private const string OutputLetters = "rRhHnobsITZlLcq0123456789";
    private const string ValueLetters = "eABCm";

    /// <summary>Stands for an option that puts escape sequences into the output.</summary>
    private const char Color = '#';

    private static readonly FrozenDictionary<string, char> LongOptions = """
        E:extended-regexp F:fixed-strings G:basic-regexp P:perl-regexp i:ignore-case v:invert-match w:word-regexp x:line-regexp z:null-data a:text
        r:recursive R:dereference-recursive h:no-filename H:with-filename n:line-number o:only-matching b:byte-offset s:no-messages T:initial-tab
        Z:null l:files-with-matches L:files-without-match c:count q:quiet q:silent e:regexp A:after-context B:before-context C:context m:max-count
        """.Split([' ', '\n', '\r'], StringSplitOptions.RemoveEmptyEntries).ToFrozenDictionary(entry => "--" + entry[2..], entry => entry[0]);

    private readonly HashSet<char> _letters = [];
    private readonly List<string> _matching = [];
    private readonly List<string> _included = [];
    private readonly List<string> _excluded = [];
    private readonly List<string> _excludedDirectories = [];
    private bool _hasUnclearNames;

    /// <summary>Whether it prints only the names of files.</summary>
    public bool ListsNames => HasAnyOption("lL");

    /// <summary>Whether a pattern is known only at run time. If it is an operand, it could also be an option.</summary>
    public bool HasUnknownPattern { get; private set; }

    /// <summary>Whether it prints whole matching lines, with no more than the file's name and the line's number before them.</summary>
    public bool PrintsPlainLines => !HasAnyOption($"obzTZABC0123456789{Color}");

    public List<ShellWord> Files { get; } = [];

    /// <summary>The arguments that decide whether a file matches. Empty if they are unknown, or if that depends on the locale.</summary>
    public ImmutableArray<string> MatchArguments => !HasUnknownPattern && _matching.TrueForAll(text => Ascii.IsValid(text)) ? [.. _matching] : [];

    /// <summary>Its <c>--include</c> and <c>--exclude</c> options as tests of <c>find</c>.</summary>
    public ImmutableArray<string> NameTests
    {
        get
        {
            if (_hasUnclearNames) return [];
            var excluded = _excluded.SelectMany(name => new[] { "!", "-name", name });
            var included = _included.SelectMany(name => new[] { "-o", "-name", name }).Skip(1);
            return _included.Count == 0 ? [.. excluded] : ["(", .. included, ")", .. excluded];
        }
    }

    /// <summary>Its <c>--exclude-dir</c> options as tests of <c>find</c>, which must precede all others.</summary>
    public IEnumerable<string> DirectoryTests =>
        _excludedDirectories.SelectMany(name => new[] { "!", "(", "-type", "d", "-name", name, "-prune", ")" });

    /// <summary>Returns null for another program, or an argument whose meaning is not certain.</summary>
    public static GrepCall? Parse(AnalyzedCommand command) => ParseWithAnyPattern(command) is { HasUnknownPattern: false } call ? call : null;

    /// <summary>Like <see cref="Parse"/>, but also accepts a pattern that is known only at run time.</summary>
    public static GrepCall? ParseWithAnyPattern(AnalyzedCommand command)
    {
        if (command.Program is not ("grep" or "egrep" or "fgrep")) return null;
        var call = new GrepCall();
        if (command.Program != "grep") call._matching.Add(command.Program == "egrep" ? "-E" : "-F");
        var words = new Queue<ShellWord>(command.Arguments);
        while (words.TryDequeue(out var word) && word.Text != "--")
        {
            var isExpanded = word.Source?.Expansions is [_, ..];
            call.HasUnknownPattern |= isExpanded;
            if (word.Text is not ['-', _, ..]) call.Files.Add(word);
            else if (isExpanded || !call.TryReadOption(word, words)) return null;
        }

        call.Files.AddRange(words);
        if (call.HasAnyOption("e")) return call;
        if (call.Files is not [{ Splits: false } pattern, ..]) return null;
        call.AddPattern(pattern);
        call.Files.RemoveAt(0);
        return call;
    }

    public bool HasAnyOption(string letters) => _letters.Overlaps(letters);

    private bool TryReadOption(ShellWord word, Queue<ShellWord> following) =>
        word.Text[1] == '-' ? TryReadLong(word, following) : !word.Dynamic && TryReadShort(word.Text, following);

    private bool TryReadLong(ShellWord word, Queue<ShellWord> following)
    {
        var parts = word.Text.Split('=', 2);
        var name = parts[0];
        if (name is "--color" or "--colour")
        {
            if (parts is not ([_] or [_, "auto" or "never"])) _letters.Add(Color);
            return true;
        }

        var isKnown = LongOptions.TryGetValue(name, out var letter);
        if (isKnown && !ValueLetters.Contains(letter, StringComparison.Ordinal)) return parts.Length == 1 && TryAddFlag(letter);
        if (!isKnown && name is not ("--include" or "--exclude" or "--exclude-dir"))
            return parts is ["--line-buffered"] or ["--binary-files", "without-match"];
        var value = new ShellWord(parts[^1], word.Dynamic);
        if (parts.Length == 1 && !(following.TryDequeue(out value) && !value.Dynamic)) return false;
        if (isKnown) return TryAddValue(letter, value);
        AddName(name, value.Text);
        return true;
    }

    private void AddName(string option, string name)
    {
        var isClear = !name.AsSpan().ContainsAny('{', '/');
        switch (option)
        {
            // After an exclusion, grep also reads the files that no option names.
            case "--include":
                _hasUnclearNames |= !isClear || _excluded.Count > 0;
                _included.Add(name);
                break;
            case "--exclude":
                _hasUnclearNames |= !isClear;
                _excluded.Add(name);
                break;
            case "--exclude-dir" when isClear:
                _excludedDirectories.Add(name);
                break;
        }
    }

    private bool TryReadShort(string text, Queue<ShellWord> following)
    {
        for (var index = 1; index < text.Length; index++)
        {
            var letter = text[index];
            if (ValueLetters.Contains(letter, StringComparison.Ordinal))
            {
                var value = new ShellWord(text[(index + 1)..]);
                return (value.Text.Length > 0 || following.TryDequeue(out value)) && TryAddValue(letter, value);
            }

            if (!TryAddFlag(letter)) return false;
        }

        return true;
    }

    private bool TryAddFlag(char letter)
    {
        _letters.Add(letter);
        if (!MatchLetters.Contains(letter, StringComparison.Ordinal)) return OutputLetters.Contains(letter, StringComparison.Ordinal);
        _matching.Add($"-{letter}");
        return true;
    }

    private bool TryAddValue(char letter, ShellWord value)
    {
        _letters.Add(letter);
        if (letter != 'e') return !value.Dynamic;
        AddPattern(value);
        return !value.Splits;
    }

    private void AddPattern(ShellWord pattern)
    {
        HasUnknownPattern |= pattern.Dynamic || ScriptPathResolver.HasPlaceholder(pattern.Text);
        _matching.AddRange(["-e", pattern.Text]);
    }
}
