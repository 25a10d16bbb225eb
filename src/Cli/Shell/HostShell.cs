using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell;

/// <summary>Routes the lines that are typed for hosts. The server decides which of them only read, and each host's bash what they mean.</summary>
internal sealed class HostShell(ShellSettings settings, IReadOnlyList<string> hosts) : ShellTarget(settings)
{
    private readonly Stack<UserShell> _outerShells = new();
    private bool _readsAreFree;
    private bool _hasUsedProcessId;

    internal UserShell Current { get; private set; } = new(null, null, isLogin: true);

    internal HostLookups Lookups => field ??= new(this);

    internal HostShellFiles Files => field ??= new(this, hosts);

    internal override bool StopsOnError => Current.StopsOnError;

    internal async Task ConnectAsync(ApiCommandContext call)
    {
        Current.Directory = Current.Home = await Lookups.FindHomeAsync(call, null);
        _readsAreFree = Current.Home is not (null or "/root");
    }

    internal override string FormatPrompt(ChangeQueue queue, string queueStatus)
    {
        var user = Current.User is null ? "" : Current.User + "@";
        var directory = queue.GetDirectory(Current);
        var shown = directory == Current.Home && (Current.User is null || directory is not null) ? "~" : directory ?? "?";
        return $"{user}{Settings.Target}:{shown}{queueStatus}{(Current.User == "root" ? '#' : '$')} ";
    }

    internal override bool IsComplete(string text) => TypedLine.IsComplete(text);

    internal override string Prepare(string text)
    {
        text = ExpandHome(LineRewriter.RemovePager(text) ?? RepeatedRead.Parse(text)?.Command ?? text);
        TerminalProgramAdvisor.RefuseIfInteractive(text);
        return LineRewriter.AddBatchOptions(LineRewriter.ExpandAlias(text));
    }

    internal override async Task<LineResult> EnterAsync(ApiCommandContext call, string text, ChangeQueue queue)
    {
        RefuseUnknownValues(text, queue);
        if (new TypedLine(text).Assigns("HOME"))
            Current.Home = null;
        var (first, others) = TypedLine.SplitFirst(text);
        if (UserSwitch.Parse(text, Current.User) is { } other && await TryEnterAsOtherUserAsync(call, other, queue) is { } switched)
            return switched;
        if (await Files.TryEditAsync(call, ExpandHome(first), queue))
            return others.Length == 0 ? LineResult.Ok : await EnterAsync(call, others, queue);
        if (others.Length > 0 && new TypedLine(first).OnlySetsState && HostShellFiles.StartsWithEditor(others))
            return await EnterAsync(call, first, queue) is { ExitCode: not 0 } failure ? failure : await EnterAsync(call, others, queue);

        if (queue.Items is [.., { Label: [.., not '&', '&'] } job] && job.Shell == Current && RefersToJob(text)
            && !queue.Items.SkipLast(1).Any(other => other.Label.EndsWith('&') && text.StartsWith("wait", StringComparison.Ordinal)))
        {
            await queue.ExtendLastAsync(call, Prepare(text));
            return LineResult.Ok;
        }
        var line = CreateLine(Prepare(text), Current, queue);
        if (queue.Items.Count == 0 && RepeatedRead.Parse(text) is { } repeated && call.IsInteractive)
            return await repeated.RunAsync(call, this, line);
        var isPaged = LineRewriter.RemovePager(text) is not null && call.IsInteractive;
        return await TryReadAsync(call, line, queue, isPaged) ?? await AddAsync(call, line, queue);
    }

    internal override Task<LineResult> EnqueueAsync(ApiCommandContext call, string text, ChangeQueue queue) =>
        AddAsync(call, CreateLine(Prepare(text), Current, queue), queue);

    internal override async Task<LineResult> RunAloneAsync(ApiCommandContext call, string text, ChangeQueue queue)
    {
        if (queue.Items.Count == 0)
            return await base.RunAloneAsync(call, text, queue);
        if (new TypedLine(text).OnlySetsState || UserSwitch.Parse(text, Current.User) is { Script: null })
            throw new CliFailureException("that would change what the queued lines do. Type it without :now.");
        var shell = Current;
        Current = shell.Fork(GetKnownDirectory(queue));
        try
        {
            return await base.RunAloneAsync(call, text, queue);
        }
        finally
        {
            Current = shell;
        }
    }

    /// <summary>Returns to the previous user's shell. Returns false for the login user.</summary>
    internal bool TryLeaveUser()
    {
        if (!_outerShells.TryPop(out var outer))
            return false;
        Current = outer;
        return true;
    }

    /// <summary>Returns the directory that the prompt shows, or null for an unknown login directory.</summary>
    internal string? GetKnownDirectory(ChangeQueue queue)
    {
        var directory = queue.GetDirectory(Current);
        if (directory is null && (Current.Home is not null || queue.Items.Any(item => new TypedLine(item.Label).ChangesDirectory)))
            throw new CliFailureException("the directory is not known yet, or differs between the hosts. Use :submit first, or cd to a full path.");
        return directory;
    }

    internal QueuedChange CreateLine(string text, UserShell shell, ChangeQueue? queue = null) =>
        new(text, new() { Command = text, Hosts = [Settings.Target], Become = shell.User, Timeout = Settings.Timeout })
        {
            Shell = shell,
            Status = queue is { Items.Count: > 0 } ? null : Status,
        };

    /// <summary>Only the shell that has started a background job knows it, so such a line must join that of the job.</summary>
    private static bool RefersToJob(string text) =>
        text.Contains("$!", StringComparison.Ordinal) || new TypedLine(text).Calls is [{ Program: "wait" or "jobs" or "disown" }, ..];

    private string ExpandHome(string line) => Current.Home is { } home ? LineRewriter.ExpandHome(line, home) : line;

    private void RefuseUnknownValues(string text, ChangeQueue queue)
    {
        if (Status is null && queue.Items.Count == 0 && PromptScript.TestsStatus(text))
            throw CliFailureException.WithCode(ApiError.StateNotKept, "$? differs between the hosts. Test it in the line that sets it.");
        if (!PromptScript.RemoveLiterals(text).Contains("$$", StringComparison.Ordinal))
            return;
        if (_hasUsedProcessId && !new TypedLine(text).OnlySetsState)
            throw CliFailureException.WithCode(ApiError.StateNotKept, "$$ is different in each line. Assign it to a variable, and use that.");
        _hasUsedProcessId = true;
    }

    private async Task<LineResult> AddAsync(ApiCommandContext call, QueuedChange line, ChangeQueue queue)
    {
        await queue.AddAsync(call, line);
        await Lookups.CheckProgramsAsync(call, line, queue);
        return LineResult.Ok;
    }

    /// <summary>Handles <c>sudo -i</c>, and lines such as <c>sudo su - USER -c SCRIPT</c>. Returns null if the line is to be sent as typed.</summary>
    private async Task<LineResult?> TryEnterAsOtherUserAsync(ApiCommandContext call, UserSwitch other, ChangeQueue queue)
    {
        var home = await Lookups.FindHomeAsync(call, other.User);
        if (other is { IsLogin: true, Script: not null } && home is null)
            return null;
        var shell = new UserShell(other.User, home, other.IsLogin) { Directory = other.IsLogin ? home : GetKnownDirectory(queue) };
        if (other.Script is { } script)
        {
            var line = CreateLine(LineRewriter.AddBatchOptions(script), shell, queue);
            return await TryReadAsync(call, line, queue, isPaged: false) ?? (other.IsSudoOnly ? null : await AddAsync(call, line, queue));
        }
        _outerShells.Push(Current);
        Current = shell;
        return other.IsLogin && home is null ? await EnterAsync(call, "cd", queue) : LineResult.Ok;
    }

    /// <summary>Returns null if the line must wait in the queue.</summary>
    private async Task<LineResult?> TryReadAsync(ApiCommandContext call, QueuedChange line, ChangeQueue queue, bool isPaged)
    {
        if (queue.Items.Any(item => !item.IsDeferred))
            return null;
        var setsState = new TypedLine(line.Label).OnlySetsState;
        var mayAsk = !Runner.HasGrant && (!_readsAreFree || line.Shell!.User is not null);
        if (queue.Items.Count > 0 || (setsState && mayAsk))
        {
            await AddAsync(call, line, queue);
            var isRead = line.Plan.Effect.Action == "read";
            line.IsDeferred = isRead && setsState && !line.Plan.Gate.Automatic;
            return isRead && !line.IsDeferred ? await Runner.SubmitAsync(call, queue, null) : LineResult.Ok;
        }

        try
        {
            return isPaged
                ? new(await LocalPager.ShowAsync(call, async captured => (await Runner.ReadAsync(captured, line)).ExitCode))
                : await Runner.ReadAsync(call, line);
        }
        catch (CliFailureException error) when (error.Code == ApiError.NotReadOnly)
        {
            return null;
        }
    }
}
