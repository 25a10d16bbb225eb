using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Code;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Detects input values that change what a command does, compared with a plain name: an option instead of an operand, a file that is
/// written instead of read, or a path that escapes the author's directory. Options are allowed for programs that are neither read-only nor
/// known to modify the files in their operands.
/// </summary>
internal static partial class ValueEffects
{
    private const int MostShown = 40;
    private static readonly TimeSpan MatchLimit = TimeSpan.FromSeconds(2);

    // Baseline values to compare against: a typical name, and `+1` for programs that do not accept a name in that position.
    private static readonly string[] PlainNames = ["x", "+1"];

    // Programs that modify their operands, each with the option letters that take a separate value argument.
    private static readonly FrozenDictionary<string, string> Changing = new (string Names, string Letters)[]
    {
        ("rm rmdir unlink chmod chown chgrp tee", ""),
        ("cp mv ln", "St"),
        ("shred", "ns"),
        ("mkdir", "mZ"),
        ("touch", "drt"),
        ("truncate", "sr"),
        ("install", "gmoSt"),
        ("kill", "sn"),
    }.SelectMany(row => row.Names.Split(' ').Select(name => KeyValuePair.Create(name, row.Letters))).ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Returns an error message if an input value changes the command's behavior, or null.</summary>
    public static string? Problem(StepCommand written, IReadOnlyDictionary<string, string> values)
    {
        var names = InputTemplate.Names(written.Argv).Where(values.ContainsKey).ToList();
        if (names.Count > 0 && written.Shell)
            written = written with { Argv = [WithoutAliases(written.Argv[0])] };
        if (names.Count == 0 || Effect(written, values, names) is not { } together)
            return null;
        foreach (var name in names)
        {
            if (Effect(written, values, [name]) is { } alone)
                return $"{AddressText.Named(name)} {alone}";
        }

        return $"{AddressText.Named(names[0])}, combined with other values, {together}";
    }

    /// <summary>
    /// Replaces references to a variable with its template if the variable is assigned once, to exactly that template:
    /// <c>f={{inputs.file}}; sort "$f"</c>. The result is only analyzed, never run.
    /// </summary>
    private static string WithoutAliases(string script)
    {
        foreach (Match set in Alias().Matches(script))
        {
            var name = set.Groups["name"].Value;
            if (Regex.Count(script, $@"\b{name}=", RegexOptions.None, MatchLimit) == 1)
                script = Regex.Replace(script, $@"\$(?:{name}\b|\{{{name}\}})", _ => set.Groups["value"].Value, RegexOptions.None, MatchLimit);
        }

        return script;
    }

    [GeneratedRegex("""(?:^|[\s;&|(])(?<name>[A-Za-z_][A-Za-z0-9_]*)="?(?<value>\{\{[^{}]+\}\})"?(?=[\s;&|)]|$)""",
        RegexOptions.ExplicitCapture, 2_000)]
    private static partial Regex Alias();

    /// <summary>
    /// Describes how the named values change the command while all other inputs have baseline values. Returns null if there is no harmful
    /// change.
    /// </summary>
    private static string? Effect(StepCommand written, IReadOnlyDictionary<string, string> values, List<string> names)
    {
        var real = Commands(written, Values(values, names, PlainNames[0], isOneItem: false));
        var plain = Commands(written, Values(values, [], PlainNames[0], isOneItem: false));
        List<IReadOnlyList<FoundCommand>>? others = null;
        for (var i = 0; i < Math.Min(real.Count, plain.Count); i++)
        {
            var (now, then) = (real[i], plain[i]);
            if (now.Program != then.Program || now.Arguments.SequenceEqual(then.Arguments))
                continue;
            if (now.Arguments.Count == then.Arguments.Count && Words(now, then) is { } word)
                return word;
            var fit = ReadingCommands.Fit(now.Program, now.Arguments);
            if (fit is null or ReadingFit.Reads || (fit == ReadingFit.Code && !HasNewOption(now, then)))
                continue;
            others ??= [plain, .. from name in PlainNames from one in (bool[])[true, false] select Commands(written, Values(values, [], name, one))];
            if (others.Exists(o => i < o.Count && o[i].Program == now.Program && o[i].Reads))
                return $"produces \"{Shown(now, then)}\", so {now.Program} is no longer read-only. Use a plain name, or the form ./-x for a "
                    + "name that starts with a dash.";
        }

        return null;
    }

    private static string? Words(FoundCommand now, FoundCommand then)
    {
        var isOption = true;
        for (var i = 0; i < now.Arguments.Count; i++)
        {
            var (text, plain) = (now.Arguments[i].Text, then.Arguments[i].Text);
            isOption &= plain != "--";
            if (text == plain)
                continue;
            if (isOption && Changing.TryGetValue(now.Program, out var letters) && text is ['-', _, ..] && !plain.StartsWith('-')
                && (i == 0 || !TakesNext(then.Arguments[i - 1].Text, letters)))
                return $"is {Short(text)}, which {now.Program} would treat as an option. Use ./{Short(text)}, or add -- before the template.";
            if (now.Program is not ("echo" or "printf") && Leaves(text, plain) && !IsCode(now, text))
                return $"escapes its directory in \"{Short(text)}\". Use a name without . or .. segments.";
        }

        return null;
    }

    private static bool TakesNext(string option, string letters) =>
        option is ['-', not '-', ..] && letters.Contains(option[^1], StringComparison.Ordinal);

    private static bool HasNewOption(FoundCommand now, FoundCommand then) =>
        now.Arguments.Any(a => a.Text.StartsWith('-') && !then.Arguments.Any(t => t.Text == a.Text));

    /// <summary>Returns whether a path ends above, or passes outside, the directory that a plain name would resolve to.</summary>
    private static bool Leaves(string text, string plain)
    {
        var same = 0;
        while (same < text.Length && same < plain.Length && text[same] == plain[same])
            same++;
        var folder = text[..same].LastIndexOf('/');
        if (folder < 0)
            return false;
        if (text[..same].Contains("://", StringComparison.Ordinal))
            return PathSegments.Dots(text) is not null && PathSegments.Dots(plain) is null;
        var (lowest, end) = Depth(text[folder..]);
        var (written, last) = Depth(plain[folder..]);
        return lowest < written || end < last;
    }

    private static (int Lowest, int End) Depth(string path)
    {
        var (lowest, depth) = (0, 0);
        foreach (var part in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            depth += part == ".." ? -1 : part == "." ? 0 : 1;
            lowest = Math.Min(lowest, depth);
        }

        return (lowest, depth);
    }

    private static bool IsCode(FoundCommand command, string text) =>
        Interpreters.Find(command.Program) is { } row && row.Read(command.Arguments).Code.Any(c => c.Text.Text == text);

    private static IReadOnlyList<FoundCommand> Commands(StepCommand written, IReadOnlyDictionary<string, string> values) =>
        CommandAnalyzer.Analyze(InputSubstitution.Fill(written, values)).Commands;

    /// <summary>
    /// Returns a copy of the values in which all but the given inputs are replaced with a baseline value. Empty values stay empty.
    /// </summary>
    private static Dictionary<string, string> Values(IReadOnlyDictionary<string, string> values, List<string> real, string name, bool isOneItem)
    {
        var all = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in values.Where(v => !v.Key.EndsWith(']')))
        {
            if (!ListInputs.IsList(key, values))
                all[key] = real.Contains(key) || value.Length == 0 ? value : name;
            else if (real.Contains(key))
                ListInputs.Add(all, key, value);
            else
                ListInputs.Add(all, key, ListInputs.Write(ListInputs.Read(value)!.Take(isOneItem ? 1 : int.MaxValue).Select(_ => name)));
        }

        return all;
    }

    private static string Shown(FoundCommand now, FoundCommand then) =>
        Short(now.Arguments.Select(a => a.Text).FirstOrDefault(a => !then.Arguments.Any(t => t.Text == a)) ?? now.Program);

    private static string Short(string text) => text.Length > MostShown ? text[..MostShown] + "..." : text;
}
