using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Proof.Rules;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>
/// Lists the programs that a read-only step may start. An invocation must match both its rule here and its entry in
/// <see cref="ReadOnlyCommandCatalog"/>, which defines the wider scope of <c>reads: true</c> in the allow list.
/// </summary>
internal static class ReadOnlyRuleCatalog
{
    /// <summary>Programs that have no option or operand that writes, sends data or starts a program.</summary>
    public static readonly FrozenSet<string> AlwaysReadOnly = (
        "cat tac head tail nl fold od hexdump hd strings wc cut tr comm cmp paste join rev column tsort expand unexpand fmt numfmt factor "
        + "grep egrep fgrep zcat jq base64 base32 cksum sum md5sum sha1sum sha224sum sha256sum sha384sum sha512sum b2sum "
        + "ls dir vdir stat df du basename dirname readlink realpath getfacl getcap lsattr namei which whereis "
        + "echo true false expr seq yes sleep pwd printenv "
        + "ps free uptime id groups whoami who w users last lastb uname arch nproc hostid locale tty logname pgrep pidof pstree "
        + "lsblk lscpu lsmem lsmod lsusb lslocks lsns lsipc ipcs findmnt vmstat iostat mpstat netstat systemd-detect-virt pg_isready host"
    ).Split(' ').ToFrozenSet(StringComparer.Ordinal);

    /// <summary>The rules for programs that are read-only with some arguments but not all, by program name.</summary>
    public static readonly FrozenDictionary<string, ReadOnlyProgramRule> All = ReadOnlyFileRules.All
        .Concat(ReadOnlySystemRules.All).Concat(ReadOnlyNetworkRules.All).Concat(ReadOnlyClientRules.All)
        .SelectMany(row => row.Names.Split(' ').Select(name => KeyValuePair.Create(name, row.Rule)))
        .ToFrozenDictionary(StringComparer.Ordinal);

    public static bool HasRuleForProgram(string program) => All.ContainsKey(program);

    public static bool IsAlwaysReadOnly(string program) => AlwaysReadOnly.Contains(program);

    /// <summary>
    /// Returns whether the invocation is read-only. For a wrapper, <paramref name="inner"/> receives the wrapped command, which the caller
    /// must check.
    /// </summary>
    public static bool IsReadOnlyCall(string program, IReadOnlyList<ShellWord> arguments, bool hasInput, out IReadOnlyList<ShellWord> inner)
    {
        inner = [];
        return IsAlwaysReadOnly(program)
            || (All.TryGetValue(program, out var rule) && ReadOnlyCommandCatalog.AppearsReadOnly(program, arguments, out _)
                && rule.IsReadOnlyCall(arguments, hasInput, out inner));
    }

    /// <summary>Creates a rule for each program from its entry in <see cref="ReadOnlyCommandCatalog"/>, with an optional extra check.</summary>
    public static IEnumerable<(string Names, ReadOnlyProgramRule Rule)> CreateRules(
        string names, bool usesGetopt, Func<ParsedCommandArguments, bool>? extraCheck = null) =>
        names.Split(' ')
            .Select(name => (name, new ReadOnlyProgramRule(ReadOnlyCommandCatalog.GetSyntax(name) with { ExtraCheck = extraCheck }, usesGetopt)));

    public static bool AreAllConstant(IEnumerable<ShellWord> words) => words.All(word => !word.Dynamic);

    /// <summary>Whether the word is a constant name without separators that a program could interpret.</summary>
    public static bool IsPlainName(ShellWord word) =>
        word is { Dynamic: false, Text: [not ('.' or '-'), ..] } && word.Text.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.' or '@');
}
