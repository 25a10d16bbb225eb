using System.Text.RegularExpressions;

namespace Cavra.Actors.Policy.Pages;

/// <summary>Recognizes process IDs by their place in a command. It ignores quotes, so that it also reads nested scripts and SQL.</summary>
internal static partial class ProcessIdFinder
{
    private const int MaxContextLength = 500;

    // The patterns below have \0 in place of the number. This one also skips the IDs that precede it in a list.
    private const string Id = @"\{?((\d+|<\w+>)[, ]+)*\x00";
    private const string Arguments = @"[ ]([^;|&\n()]*[ ])?";
    private const string Signal = @"(-[sn][ ]+\w+|--signal[= ]\w+|-(?![snl][ ])\w+|--)[ ]+";

    /// <summary>Replaces each process ID, except 0 and 1, whose meaning never changes.</summary>
    public static string ReplaceIds(string text, Func<string, string> replace)
    {
        var variables = VariableRegex.Matches(text).Where(use => IdPlaceRegex.IsMatch(GetContext(text, use)))
            .Select(use => use.Groups["name"].Value).ToHashSet(StringComparer.Ordinal);
        return NumberRegex().Replace(text, number =>
        {
            var context = GetContext(text, number);
            var isId = IdPlaceRegex.IsMatch(context) || variables.Contains(AssignmentRegex.Match(context).Groups["name"].Value);
            return isId && number.Value is not ("0" or "1") ? replace(number.Value) : number.Value;
        });
    }

    private static string GetContext(string text, Match value)
    {
        var end = value.Index + value.Length;
        var before = text[Math.Max(0, value.Index - MaxContextLength)..value.Index];
        var after = text[end..Math.Min(text.Length, end + MaxContextLength)];
        return QuotingRegex().Replace($"{before}\0{after}", "").Replace('\t', ' ');
    }

    [GeneratedRegex("""\\\n|['"\\]""", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex QuotingRegex();

    // A single digit before > is a file descriptor.
    [GeneratedRegex(@"(?<![\d.])(?!\d>)\d{1,10}(?![\w.])", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex NumberRegex();

    private static BoundedRegex VariableRegex => field ??= new(@"\$\{?(?<name>\w+)\}?", limitMs: 5000);

    private static BoundedRegex AssignmentRegex => field ??= new(
        @"\b(?<name>\w+)(=\(?|[ ]+in[ ]+)" + Id, RegexOptions.ExplicitCapture, limitMs: 5000);

    private static BoundedRegex IdPlaceRegex => field ??= new(
        $$"""
          /proc/([^/ ]+/task/)?{{Id}}
        | \b(?<!(docker|podman|systemctl)[ ])kill[ ]+(({{Signal}})+(-\d+[ ]+)*-?)?{{Id}}
        | \b(ps|h?top|iotop|lsof|lsns|[sl]trace|gdb|lldb|perf|pidstat|renice|ionice|prlimit|choom|py-spy|bpftrace){{Arguments}}-[A-Za-z]*p[ ]*{{Id}}
        | \b((pkill|pgrep){{Arguments}}-[Pgs] | (ps|renice){{Arguments}}-[qg] | nsenter{{Arguments}}(-[a-z]*t|--target=?))[ ]*{{Id}}
        | \b(ps|pmap|pstree|pwdx|[pgj]stack|gcore|getpcaps|jmap|jcmd|jinfo)[ ]+((-o[ ]+\S+|-\w\S*|[uwef]+)[ ]+)*{{Id}}
        | \b(systemctl[ ]+(--no-pager[ ]+)?status | renice[ ]+(-n[ ]*)?[+-]?\d+)[ ]+{{Id}}
        | \bjstat[ ]+(-\w+[ ]+)+\x00
        | \b(taskset|chrt){{Arguments}}-[a-z]*p[a-z]*{{Arguments}}\x00[ ]*($|[;|&>)])
        | \becho[ ]+{{Id}}[\d ]*(\|[ ]*(sudo[ ]+)?xargs{{Arguments}}kill\b | [|>][^;&\n]*(cgroup\.procs|\.pid)\b)
        | (?i:(\b|_)(p|main)?pids?([ ]*=[ ]*|[ ]+in[ ]*\() | --p?pid[ ]+ | \bkill[ ]+(query|connection)[ ]+){{Id}}
        | (\bKILL[ ]+(?<=(^|;|-e)[ ]*KILL[ ]+) | (?i:\b(pg_(terminate|cancel)_backend|pg_blocking_pids|rds_kill|kill))[ ]*\([ ]*)\x00
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace | RegexOptions.Multiline, limitMs: 5000);
}
