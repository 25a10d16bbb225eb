using System.Text.RegularExpressions;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>Calculates file modes as <c>chmod</c> does.</summary>
internal static partial class FileModes
{
    internal const UnixFileMode All = (UnixFileMode)0b111_111_111;
    internal const UnixFileMode ReadWrite = (UnixFileMode)0b110_110_110;
    internal const UnixFileMode WritableByOthers = UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;
    internal const UnixFileMode SetIds = UnixFileMode.SetUser | UnixFileMode.SetGroup;
    private const int Everyone = 0b001_001_001;

    /// <param name="text">An octal or symbolic mode.</param>
    /// <param name="keptBits">The bits that stay unless the text names them, as GNU chmod keeps those of <see cref="SetIds"/> on directories.</param>
    internal static UnixFileMode? Apply(string text, HostFile file, UnixFileMode umask, UnixFileMode keptBits)
    {
        if (OctalRegex().IsMatch(text))
            return (UnixFileMode)Convert.ToInt32(text, 8) | (text.Length > 4 || keptBits == UnixFileMode.None ? 0 : file.Mode & keptBits);
        if ((int?)file.Mode is not { } mode)
            return null;
        foreach (var clause in text.Split(',').Select(part => ClauseRegex.Match(part)))
        {
            if (!clause.Success)
                throw new PreviewException($"Cavra cannot calculate the mode {text}");
            var who = clause.Groups["who"].Value.DefaultIfEmpty('a').Aggregate(0, (bits, letter) => bits | GetAffectedBits(letter));
            var allowed = clause.Groups["who"].Length > 0 ? who : ~(int)umask;
            foreach (var action in clause.Groups["action"].Captures.Select(capture => capture.Value))
            {
                var bits = allowed & action[1..].Aggregate(0, (sum, letter) => sum | GetNamedBits(letter, mode, file.Kind));
                mode = action[0] switch
                {
                    '+' => mode | bits,
                    '-' => mode & ~bits,
                    _ => (mode & (~who | (int)keptBits)) | bits,
                };
            }
        }

        return (UnixFileMode)mode;
    }

    /// <summary>The kernel drops these bits when a file gets a new owner, or when a user other than root writes to it.</summary>
    internal static UnixFileMode? DropPrivileges(UnixFileMode? mode) =>
        mode & ~((mode & UnixFileMode.GroupExecute) != 0 ? SetIds : UnixFileMode.SetUser);

    private static int GetAffectedBits(char letter) => letter switch
    {
        'u' => 0b100_111_000_000,
        'g' => 0b010_000_111_000,
        'o' => 0b001_000_000_111,
        _ => 0b111_111_111_111,
    };

    private static int GetNamedBits(char letter, int mode, HostFileKind kind) => letter switch
    {
        'r' => Everyone * 4,
        'w' => Everyone * 2,
        'x' => Everyone,
        'X' => kind == HostFileKind.Directory || (mode & Everyone) != 0 ? Everyone : 0,
        's' => (int)SetIds,
        't' => (int)UnixFileMode.StickyBit,
        _ => Everyone * ((mode >> (3 * "ogu".IndexOf(letter, StringComparison.Ordinal))) & 7),
    };

    [GeneratedRegex("^0{0,4}[0-7]{1,4}$", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex OctalRegex();

    private static BoundedRegex ClauseRegex => field ??= new(
        "^(?<who>[ugoa]*)(?<action>[-+=]([ugo]|[rwxXst]*))+$", RegexOptions.ExplicitCapture, limitMs: 5000);
}
