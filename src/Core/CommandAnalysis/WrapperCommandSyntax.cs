using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Describes a program that runs another command given in its arguments.</summary>
/// <param name="ValueOptions">Options that take the next word as their value.</param>
/// <param name="Operands">The number of non-option arguments before the inner command, such as the duration of <c>timeout</c>.</param>
/// <param name="AllowsAssignments">Whether <c>NAME=value</c> arguments may precede the inner command (<c>env</c>).</param>
/// <param name="AppendsDynamicArguments">Whether the program appends arguments that are known only at run time (<c>xargs</c>).</param>
/// <param name="QueryOptions">Options with which the program prints information instead of running a command (<c>command -v</c>).</param>
internal sealed record WrapperCommandSyntax(
    string[] ValueOptions,
    int Operands = 0,
    bool AllowsAssignments = false,
    bool AppendsDynamicArguments = false,
    string[]? QueryOptions = null
)
{
    private static readonly FrozenDictionary<string, WrapperCommandSyntax> WrappersByProgram = new Dictionary<string, WrapperCommandSyntax>(
        StringComparer.Ordinal)
    {
        ["env"] = new(["-u", "--unset", "-C", "--chdir", "-S", "--split-string"], AllowsAssignments: true),
        ["nice"] = new(["-n", "--adjustment"]),
        ["ionice"] = new(["-c", "--class", "-n", "--classdata"], QueryOptions: ["-p", "-P", "-u", "--pid"]),
        ["chrt"] = new([], Operands: 1, QueryOptions: ["-p", "--pid", "-m"]),
        ["taskset"] = new([], Operands: 1, QueryOptions: ["-p", "--pid"]),
        ["timeout"] = new(["-s", "--signal", "-k", "--kill-after"], Operands: 1),
        ["nohup"] = new([]),
        ["setsid"] = new([]),
        ["stdbuf"] = new(["-i", "--input", "-o", "--output", "-e", "--error"]),
        ["unbuffer"] = new([]),
        ["time"] = new(["-f", "--format", "-o", "--output"]),
        ["watch"] = new(["-n", "--interval"]),
        ["flock"] = new(["-w", "--wait", "--timeout", "-E", "--conflict-exit-code"], Operands: 1),
        ["prlimit"] = new(["-p", "--pid", "-o", "--output"]),
        ["exec"] = new(["-a"]),
        ["command"] = new([], QueryOptions: ["-v", "-V"]),
        ["builtin"] = new([]),
        ["xargs"] = new(
            ["-a", "-d", "-E", "-I", "-L", "-n", "-P", "-s", "--arg-file", "--delimiter", "--max-args", "--max-procs", "--replace"],
            AppendsDynamicArguments: true
        ),
        ["parallel"] = new(["-j", "-I"], AppendsDynamicArguments: true),
        ["sshpass"] = new(["-p", "-f", "-d", "-P"]),
        ["sudo"] = new(["-u", "-g", "-h", "-p", "-C", "-T", "-r", "-t", "-U", "-D"], AllowsAssignments: true),
        ["doas"] = new(["-u", "-C"]),
        ["chroot"] = new([], Operands: 1),
        ["unshare"] = new(["-S", "--setuid", "-G", "--setgid", "-R", "--root", "-w", "--wd"]),
        ["nsenter"] = new(["-t", "--target", "-S", "--setuid", "-G", "--setgid"]),
        ["setpriv"] = new(["--reuid", "--regid", "--groups", "--inh-caps", "--ambient-caps", "--bounding-set", "--securebits", "--pdeathsig"]),
        ["runuser"] = new(["-u"]),
        ["systemd-run"] = new(
            ["-u", "-p", "-E", "-M", "-H", "--unit", "--property", "--setenv", "--machine", "--host", "--uid", "--gid", "--slice", "--description",
                "--nice",
                "--working-directory", "--on-active", "--on-boot", "--on-startup", "--on-unit-active", "--on-calendar", "--timer-property"]),
        ["strace"] = new(["-o", "-e", "-p", "-u", "-E", "-s", "-a", "-P", "-S", "-b"]),
        ["ltrace"] = new(["-o", "-e", "-p", "-u", "-s", "-a", "-l", "-n", "-x"]),
        ["numactl"] = new(
            ["-i", "--interleave", "-p", "--preferred", "-P", "--preferred-many", "-m", "--membind", "-N", "--cpunodebind", "-C", "--physcpubind"]),
        ["cgexec"] = new(["-g"]),
        ["choom"] = new(["-n", "--adjust"], QueryOptions: ["-p", "--pid"]),
        ["cpulimit"] = new(["-l", "--limit", "-p", "--pid", "-e", "--exe", "-P", "--path", "-c", "--cpu", "-s", "--signal"]),
        ["trickle"] = new(["-d", "-u", "-w", "-t", "-l", "-n", "-P"]),
        ["chpst"] = new(["-u", "-U", "-b", "-e", "-/", "-n", "-l", "-L", "-m", "-d", "-o", "-p", "-f", "-c"]),
        ["systemd-cat"] = new(["-t", "--identifier", "-p", "--priority"]),
        ["systemd-inhibit"] = new(["--what", "--who", "--why", "--mode"]),
        ["fakeroot"] = new(["-l", "--lib", "-i", "-s", "-b"]),
        ["faketime"] = new([], Operands: 1),
        ["envdir"] = new([], Operands: 1),
        ["setuidgid"] = new([], Operands: 1),
        ["gosu"] = new([], Operands: 1),
        ["su-exec"] = new([], Operands: 1),
        ["proxychains"] = new(["-f"]),
        ["proxychains4"] = new(["-f"]),
        ["tini"] = new(["-p", "-e"]),
        ["dumb-init"] = new(["-r", "--rewrite"]),
        ["chronic"] = new([]),
        ["eatmydata"] = new([]),
        ["nocache"] = new(["-n"]),
        ["valgrind"] = new([]),
        ["busybox"] = new([]),
        ["toybox"] = new([]),
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Returns the syntax of the wrapper with this name, or null if the program is not a known wrapper.</summary>
    public static WrapperCommandSyntax? FindByProgram(string program) => WrappersByProgram.GetValueOrDefault(program);

    /// <summary>Returns the index of the inner program in the arguments, or -1 if there is none.</summary>
    /// <param name="assigned">The names of the variables that are set before the inner program.</param>
    public int FindInnerCommandIndex(IReadOnlyList<ShellWord> arguments, out List<string> assigned)
    {
        assigned = [];
        var remainingOperands = Operands;
        var acceptsOptions = true;
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (word.Dynamic)
                return i;
            if (acceptsOptions && word.Text == "--")
            {
                acceptsOptions = false;
            }
            else if (acceptsOptions && word.Text.Length > 1 && word.Text[0] == '-')
            {
                if (QueryOptions?.Contains(word.Text) == true)
                    return -1;
                if (ValueOptions.Contains(word.Text))
                    i++;
            }
            else if (AllowsAssignments && word.Text.IndexOf('=') is var equalsIndex && equalsIndex > 0)
            {
                assigned.Add(word.Text[..equalsIndex]);
                acceptsOptions = false;
            }
            else if (remainingOperands-- <= 0)
            {
                return i;
            }
        }

        return -1;
    }
}
