using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Hosts.Inspections;

/// <summary>The programs that run a script or another program, by their names without a version.</summary>
internal static class LauncherCatalog
{
    private const string ShellCode = "-c --command";

    /// <summary>Programs whose operands are a command on the same host. Their code is for a shell.</summary>
    public static LauncherSyntax? FindWrapper(string name)
    {
        if (name == "su")
            return new("-g -G -s --group --shell") { Code = ShellCode, Directories = "-l --login", LeadingOperands = 1, HasLateOptions = true };
        // These change the root directory, or join their operands into a script.
        if (name is "chroot" or "nsenter" or "unshare" or "parallel" or "watch" || WrapperCommandSyntax.FindByProgram(name) is not { } known)
            return null;
        var syntax = new LauncherSyntax(string.Join(' ', known.ValueOptions))
        {
            LeadingOperands = known.Operands,
            Queries = string.Join(' ', known.QueryOptions ?? []),
        };
        return name switch
        {
            "flock" => syntax with { Code = ShellCode },
            "env" => syntax with { Code = "-S --split-string", Directories = "-C --chdir" },
            "sudo" => syntax with { Values = $"{syntax.Values} --user --group --chdir", Directories = "-i -D --login --chdir" },
            "runuser" => syntax with { Values = "-u -g -G -s --user --group --shell", Code = ShellCode, Directories = "-l --login" },
            "xargs" => syntax with { Attached = "-i -e -l" },
            _ => syntax,
        };
    }

    /// <summary>Programs that run their first operand or else their input, unless an option supplies the code.</summary>
    public static LauncherSyntax? FindInterpreter(string name) => name switch
    {
        _ when IsShell(name) => new("-o -O --rcfile --init-file"),
        "python" => new("-W -X --check-hash-based-pycs") { Code = "-c -m" },
        "perl" => new("-I") { Code = "-e -E", Attached = "-i -M -m -x -F -C -d -D" },
        "ruby" => new("-I -r -C -E") { Code = "-e", Attached = "-i -W -x -F", Directories = "-C" },
        "node" or "nodejs" => new("-r --require --import --loader --env-file") { Code = "-e -p --eval --print" },
        "php" => new("-d -c -z") { Code = "-r", Scripts = "-f --file" },
        _ => null,
    };

    /// <summary>Programs that run their input, unless an option supplies the code or a script. Their operands name what they connect to.</summary>
    public static LauncherSyntax? FindClient(string name) => name switch
    {
        "psql" => new("-d -h -p -U -v -o -L -P -F -R -T") { Code = "-c --command", Scripts = "-f --file", HasLateOptions = true },
        "mysql" or "mariadb" => new("-u -h -P -D -S") { Code = "-e --execute", Attached = "-p", HasLateOptions = true },
        "mongosh" or "mongo" => new("-u -p") { Code = "--eval", Scripts = "-f --file", HasLateOptions = true },
        "clickhouse-client" => new("-h -u -d") { Code = "-q --query", Scripts = "--queries-file", HasLateOptions = true },
        "redis-cli" or "valkey-cli" => new("-h -p -a -n -u -s") { Scripts = "--eval", HasLateOptions = true },
        "at" or "batch" => new("-q -t") { Scripts = "-f", HasLateOptions = true },
        _ => null,
    };

    public static bool IsShell(string name) => name is "sh" or "bash" or "dash" or "ash" or "zsh" or "ksh";

    /// <summary>Returns whether the program runs what it reads from its input.</summary>
    public static bool RunsInput(string name) => name == "sqlite" || (FindInterpreter(name) ?? FindClient(name)) is not null;

    /// <summary>Returns a program's name without its directory and version, as in <c>/usr/bin/python3.12</c>.</summary>
    public static string GetName(string? path) => Path.GetFileName(path ?? "").TrimEnd("0123456789.".ToCharArray());
}
