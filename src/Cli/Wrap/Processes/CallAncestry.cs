using Cavra.Actors.Cli.Wrap.State;

namespace Cavra.Actors.Cli.Wrap.Processes;

/// <summary>The processes between a drop-in and its wrapper. They tell which script made a call, and whether it still waits.</summary>
internal sealed class CallAncestry(WrapSettings settings)
{
    /// <summary>The script of every call, unless the wrapped program is an agent.</summary>
    internal const string WholeProgram = "program";

    private const int MaxDepth = 64;

    private readonly int _parent = NativeProcess.GetParent();
    private readonly List<ProcessIdentity> _chain = ReadChain(settings.Process);

    internal static ProcessIdentity GetCurrent() => Read(Environment.ProcessId)?.Process ?? new(Environment.ProcessId, 0, NativeProcess.GetSession());

    /// <summary>Returns the process that leads this terminal or script. Its start time is 0 if it has ended, or without <c>/proc</c>.</summary>
    internal static ProcessIdentity GetSessionLeader()
    {
        var session = NativeProcess.GetSession();
        return Read(session)?.Process ?? new(session, 0, session);
    }

    internal static bool IsShell(int process) => IsShell(ReadCommandLine(process));

    /// <summary>Returns whether a process that started the call has ended, so that the result may reach nobody.</summary>
    internal bool IsOrphaned() => NativeProcess.GetParent() != _parent || !ReadChain(settings.Process).SequenceEqual(_chain);

    /// <summary>
    /// Each command of an agent is a script of its own. That is the outermost process below the agent, which ends at a new session, and
    /// excludes a shell that the agent keeps for all of its commands.
    /// </summary>
    internal string FindScript()
    {
        if (!settings.IsAgent)
            return WholeProgram;
        if (_chain.Count == 0)
            return FormattableString.Invariant($"session {NativeProcess.GetSession()}");

        var script = _chain[0];
        foreach (var parent in _chain.Skip(1))
        {
            var isAgent = parent == _chain[^1] && Read(parent.Id)?.Parent == settings.Process.Id;
            if (isAgent || parent.Session != script.Session || IsKeptShell(parent.Id))
                break;
            script = parent;
        }

        return FormattableString.Invariant($"process {script.Id} {script.StartTime}");
    }

    /// <summary>Lists this process and its ancestors below the wrapper. The list is empty without <c>/proc</c>.</summary>
    private static List<ProcessIdentity> ReadChain(ProcessIdentity wrapper)
    {
        var chain = new List<ProcessIdentity>();
        var next = Read(Environment.ProcessId);
        while (next is var (process, parent) && process != wrapper && chain.Count < MaxDepth)
        {
            chain.Add(process);
            next = Read(parent);
        }

        return chain;
    }

    /// <summary>Such a shell has no script, because its agent sends it commands. One in a pipeline has a shell as its parent.</summary>
    private static bool IsKeptShell(int process)
    {
        var words = ReadCommandLine(process);
        var hasScript = words.Skip(1).Any(word => !word.StartsWith('-'));
        if (!IsShell(words) || hasScript || Read(process) is not var (identity, parent))
            return false;
        return identity.Session == process || !IsShell(parent);
    }

    private static bool IsShell(string[] words) => words is [var program, ..] && Path.GetFileName(program).TrimStart('-') is "bash" or "sh" or "zsh" or "dash";

    private static string[] ReadCommandLine(int process) => ReadFile(process, "cmdline")?.Split('\0', StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static (ProcessIdentity Process, int Parent)? Read(int process)
    {
        if (ReadFile(process, "stat") is not { } stat)
            return null;

        // These are the fields after the program's name, which can contain spaces (proc_pid_stat(5)).
        var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        return (new(process, Parse(fields[19]), (int)Parse(fields[3])), (int)Parse(fields[1]));

        static long Parse(string field) => long.Parse(field, CultureInfo.InvariantCulture);
    }

    private static string? ReadFile(int process, string name)
    {
        try
        {
            return OperatingSystem.IsLinux() && process > 0 ? File.ReadAllText(FormattableString.Invariant($"/proc/{process}/{name}")) : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
