using System.CommandLine;
using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Clouds;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Editing;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Kubernetes.Typed;
using Cavra.Actors.Cli.Runs.AdHoc.Folders;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Policy.Kubernetes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Implements <c>cavra do</c>, which runs a command in an investigation, streams its output and exits with its exit code.</summary>
internal sealed class DoCommand
{
    private readonly Argument<string[]> _command = new("COMMAND")
    {
        Description = "Command to run, preceded by `--`. If you pass a single quoted argument that contains spaces, such as 'df -h | sort', it "
            + "runs in a shell. As with ssh, a host, cluster or cloud can come first: `cavra do web-1 df -h`.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<string?> _ticket = new("--ticket", "-t")
    {
        Description = $"Ticket whose investigation records the command (default: {InvestigationResolver.TicketVariableName}, the investigation that "
            + "you have joined, or none)",
        HelpName = "ID",
    };
    private readonly Option<string?> _environment = EnvironmentProfileSelector.CreateOption("that of the investigation or targets");
    private readonly RunIdOption _run = new("--run")
    {
        Description = "ID of a paused run whose hosts you want to inspect.",
        HelpName = "ID",
    };
    private readonly Option<string[]> _hosts = new("--hosts")
    {
        Description = "Hosts to run the command on, given as a host name or a label selector such as role=web (repeatable)",
        HelpName = "HOSTS",
    };
    private readonly Option<string?> _cluster = new("--cluster")
    {
        Description = "Kubernetes cluster for kubectl, oc and helm (default: the investigation's cluster; see `cavra kube list`)",
        HelpName = "NAME",
    };
    private readonly Option<string?> _cloud = new(LeadingCloudResolver.OptionName)
    {
        Description = "Cloud whose login, variables and endpoints the command gets (see `cavra cloud list`)",
        HelpName = "NAME",
    };
    private readonly Option<string?> _target = new(LeadingCloudResolver.TargetOptionName)
    {
        Description = "Target as in a runbook's `target` field, such as cloud/prod-aws",
        HelpName = "KIND/NAME",
    };
    private readonly Option<string?> _namespace = new("--namespace")
    {
        Description = "Default Kubernetes namespace for the command. The command cannot change anything outside this namespace.",
        HelpName = "NAME",
    };
    private readonly Option<string?> _become = new("--become") { Description = "User to run the command as, such as root", HelpName = "USER" };
    private readonly Option<string?> _timeout = new("--timeout") { Description = "Command timeout, such as 30s (default: 5m, or 1h for a change)", HelpName = "TIME" };
    private readonly Option<string?> _rollback = new("--rollback")
    {
        Description = "Command that rolls back the change. Specify `auto` to restore the files, services or Kubernetes objects that the main command changed. "
            + "On prod hosts, `auto` is the default if it covers the whole change. "
            + "The rollback runs automatically if the main command fails, and is included in any runbook that you draft from the investigation.",
        HelpName = "COMMAND",
    };
    private readonly Option<bool> _guard = new("--guard")
    {
        Description = "Run --rollback on each host automatically, unless Cavra can log in again within a minute. Use it for firewall and network changes.",
    };
    private readonly Option<string?> _noRollback = new("--no-rollback") { Description = "Reason why the command has no rollback", HelpName = "TEXT" };
    private readonly Option<string?> _reason = new("--reason", "-r") { Description = "Reason to show to approvers", HelpName = "TEXT" };
    private readonly Option<string?> _use = new("--use") { Description = "Run a saved runbook instead of a command", HelpName = "RUNBOOK" };
    private readonly Option<string[]> _input = new("--input", "-i")
    {
        Description = "Input value for the runbook that you specify with --use (repeatable)",
        HelpName = "NAME=VALUE",
    };
    private readonly Option<string?> _comment = new("--comment")
    {
        Description = "Add a comment to the investigation instead of running a command",
        HelpName = "TEXT",
    };
    private readonly Option<bool> _noStdin = new("--no-stdin", "-n") { Description = "Do not read standard input or send it to the command" };
    private readonly Option<bool> _detach = new("--detach") { Description = "Show any preview, and do not wait for the approval or output" };
    private readonly Option<bool> _noDiff = new("--no-diff") { Description = "Show approvers no preview, and run the command as typed" };

    private readonly RunWindowOptions _window = new();
    private readonly FolderOptions _folder = new();

    internal static Command Create(CliContext context)
    {
        var instance = new DoCommand();
        var command = new Command(
            "do",
            "Run a command on hosts, a cluster or a cloud\n"
                + "The command is recorded in an investigation, which Cavra opens if you have none. "
                + "`cavra do` returns the exit code of the command that it runs.")
        {
            instance._command, instance._ticket, instance._environment, instance._run, instance._hosts, instance._become, instance._timeout,
            instance._rollback, instance._guard, instance._noRollback, instance._reason, instance._use,
            instance._cluster, instance._namespace, instance._cloud, instance._target, instance._input, instance._comment, instance._noStdin,
            instance._noDiff, instance._detach,
        };
        instance._folder.AddTo(command, instance._command);
        instance._window.AddTo(command);
        command.Validators.Add(result =>
        {
            var isCommand = result.GetValue(instance._command) is { Length: > 0 };
            bool[] modesSpecified = [isCommand, result.GetValue(instance._use) is not null, result.GetValue(instance._comment) is not null];
            if (modesSpecified.Count(g => g) != 1) result.AddError("Specify exactly one of: a command after --, --use RUNBOOK or --comment TEXT.");
            if (result.GetResult(instance._run) is not null && result.GetResult(instance._environment) is not null)
                result.AddError("--env cannot be combined with --run, because the command runs in the environment of the paused run.");
            if (result.GetResult(instance._target) is not null && result.GetResult(instance._cloud) is not null)
                result.AddError("--target cannot be combined with --cloud, because a command has one target.");
        });
        return command.WithApiHandler(context, "operator", instance.ExecuteAsync);
    }

    private async Task<int> ExecuteAsync(ApiCommandContext call)
    {
        if (call.GetValue(_comment) is { } text) return await AddCommentAsync(call, text);
        var inputs = await InputArgumentParser.ResolveInputsAsync(call, call.GetValue(_use), call.GetValue(_input) ?? []);
        // A single argument is a quoted shell command. Several arguments are the words of a command, and each one is quoted.
        var command = call.GetValue(_command) switch
        {
            null or [] => null,
            [var shellCommand] => shellCommand,
            var argv => string.Join(' ', argv.Select(ShellQuoting.Quote)),
        };
        var request = CreateRequest(call, command, inputs);
        request.Folder = await _folder.UploadAsync(call, command);
        var submitter = new CommandSubmitter(GetTicket(call), call.GetValue(_environment)) { PausedRunId = call.GetValue(_run) };
        if (!_window.IsSet(call) && await DumpDownload.TryRunAsync(call, request, submitter, call.GetValue(_detach)) is { } dumpCode) return dumpCode;
        if (!_window.IsSet(call) && await ClusterTransfer.TryRunAsync(call, request, submitter, !call.GetValue(_detach)) is { } transferCode)
            return transferCode;

        return await SubmitAsync(call, request, submitter);
    }

    private async Task<int> SubmitAsync(ApiCommandContext call, CommandOfHandRequest request, CommandSubmitter submitter)
    {
        var command = request.Command;
        var input = new CommandInput(call, request, submitter);
        if (!await input.TryAddAsync(readsStdin: !call.GetValue(_noStdin))) return ExitCodes.Ok;
        _window.Apply(call, request);
        if (!input.HasData && await HandleTerminalProgramAsync(call, request) is { } editCode) return editCode;
        var isWatched = !call.GetValue(_detach) && !_window.IsSet(call);
        submitter.AsksWhenUnhealthy = isWatched;
        var output = new OutputDownload(call, call.Context);
        var isDownload = isWatched && !call.Printer.IsJson && submitter.PausedRunId is null && await output.TryAddAsync(request, submitter);
        var session = await submitter.StartAsync(call, request);
        WarnIfClusterIsMissing(call, session, command);
        if (!isWatched)
        {
            var hasReport = session.Steps.Any(step => step.IsGenerated() || step.Inspection is { Exists: true, State: not "skipped" });
            return hasReport ? await SubmittedRequestPrinter.PrintAsync(call, session) : ReportDetached(call, session);
        }

        var exitCode = isDownload ? await output.WatchAndWriteAsync(session, input.Idle) : await WatchCommandAsync(call, session, input.Idle);
        if (exitCode == ExitCodes.Ok) await input.ReleaseAsync();
        return exitCode;
    }

    internal static int ReportDetached(ApiCommandContext call, SessionView run)
    {
        call.Printer.PrintResponse(run, $"submitted run {run.SessionId}; to follow it: {CliExecutable.Name} run watch {run.SessionId}");
        var exitCode = SubmittedRequestPrinter.GetExitCode(run);
        if (exitCode != ExitCodes.Ok) call.Printer.PrintStatus($"run {run.SessionId}: {run.State}");
        return exitCode;
    }

    /// <summary>Runs an editor locally, or refuses a program that needs a terminal. Returns null for any other command.</summary>
    private async Task<int?> HandleTerminalProgramAsync(ApiCommandContext call, CommandOfHandRequest request)
    {
        if (request is not { Command: { } command, Hosts: { } hosts, Folder: null } || command.StartsWith("#!", StringComparison.Ordinal)) return null;
        var canEdit = !call.Printer.IsJson && !call.GetValue(_detach) && call.GetValue(_run) is null && !_window.IsSet(call);
        if (canEdit && hosts.ToList() is [var host] && TerminalProgramAdvisor.FindEdit(command, request.Become, null) is { } file)
        {
            var editor = new FileEditor(GetTicket(call), call.GetValue(_environment)) { Reason = request.Reason, NoRollback = request.NoRollback };
            return await editor.EditAndSubmitAsync(call, host, file);
        }

        TerminalProgramAdvisor.RefuseIfInteractive(command);
        return null;
    }

    private string? GetTicket(ApiCommandContext call) =>
        call.GetValue(_ticket) ?? call.Context.GetVariable(InvestigationResolver.TicketVariableName);

    private async Task<int> AddCommentAsync(ApiCommandContext call, string text)
    {
        var request = new CommentRequest { Text = text };
        if (call.GetValue(_run) is { } run)
            return call.Printer.PrintResponse(await call.Client.Executions[run].Comments.PostAsync(request, call.CancellationToken), () => { });
        var investigation = await InvestigationResolver.FindOpenInvestigationAsync(call, GetTicket(call), call.GetValue(_environment));
        if (investigation is null && GetTicket(call) is { } ticket) throw InvestigationResolver.CreateNotFoundError(ticket, openOnly: true);
        investigation ??= await InvestigationResolver.GetLatestOwnAsync(call, call.GetValue(_environment));
        var comment = await call.Client.Investigations[investigation.InvestigationId.ToText()].Comments.PostAsync(request, call.CancellationToken);
        return call.Printer.PrintResponse(comment, () => { });
    }

    private static void WarnIfClusterIsMissing(ApiCommandContext call, SessionView session, string? command)
    {
        var hasTarget = session.Steps.Any(step => step.Hosts.Count > 0 || step.Fields.Any(field => field.Name is "cluster" or "target"));
        if (!hasTarget && command is not null && MissingClusterDetector.FindClient(command) is { } program)
            call.Printer.PrintStatus($"{program} cannot reach a cluster without --cluster NAME; to list clusters: {CliExecutable.Name} kube list");
    }

    private CommandOfHandRequest CreateRequest(ApiCommandContext call, string? command, IReadOnlyDictionary<string, ApiValue> inputs) => new()
    {
        Command = command,
        RunbookId = call.GetValue(_use),
        Cluster = call.GetValue(_cluster),
        Namespace = call.GetValue(_namespace),
        Target = call.GetValue(_target) ?? CloudCommands.ToTarget(call.GetValue(_cloud)),
        Become = call.GetValue(_become),
        Timeout = call.GetValue(_timeout),
        Rollback = call.GetValue(_rollback),
        Guard = call.GetValue(_guard) ? true : null,
        NoRollback = call.GetValue(_noRollback),
        Reason = call.GetValue(_reason),
        Hosts = call.GetValue(_hosts) is [_, ..] hosts ? hosts.SelectMany(h => h.Split(' ', StringSplitOptions.RemoveEmptyEntries)) : null,
        Inputs = inputs.Count > 0 ? inputs : null,
        Diff = command is null ? null : ChooseDiff(call),
    };

    /// <summary>Scripts that read the events expect the command to be step 1, so their diff gets no step of its own.</summary>
    private bool? ChooseDiff(ApiCommandContext call)
    {
        if (call.GetValue(_noDiff)) return false;
        return call.Printer.IsJson ? null : true;
    }

    /// <summary>Streams the run's output until the run stops, and returns the exit code.</summary>
    /// <param name="idleStdin">Standard input that had no data when the run started. Null if the input was fully read or is not used.</param>
    internal static async Task<int> WatchCommandAsync(ApiCommandContext call, SessionView session, PipedInputReader? idleStdin)
    {
        var exitCode = await WatchFromAsync(call, session, 0, idleStdin);
        var question = HealthQuestion.ForCommand(call);
        return await question.DecideAsync(session, exitCode, (run, paused) => WatchFromAsync(call, run, paused.LastEventSeq, null));
    }

    private static async Task<int> WatchFromAsync(ApiCommandContext call, SessionView session, long since, PipedInputReader? idleStdin)
    {
        var watched = new WatchedSession(session, since);
        await using SessionWatchView view = call.Printer.IsJson ? new JsonLinesWatchView(call) : new RemoteCommandView(call, watched, session);
        var isInputDropped = false;
        try
        {
            var mayBeUndone = session.Steps.Any(step => step.Rollback.Automatic || step.Effect.Reversal is "exact" or "state" or "partial");
            var watchTask = new SessionEventWatcher(call, watched, view, stopWhenPaused: true) { ShouldReloadCompletedRun = mayBeUndone }
                .WatchAsync();
            if (idleStdin is not null) await Task.WhenAny(watchTask, idleStdin.FirstRead);
            isInputDropped = idleStdin?.FirstRead is { IsCompletedSuccessfully: true } arrival && await arrival > 0;
            if (isInputDropped) await CancelForLateInputAsync(call, watched);
            await watchTask;
        }
        catch (OperationCanceledException) when (call.CancellationToken.IsCancellationRequested)
        {
            await view.CloseAsync();
            return await CommandInterrupter.InterruptAsync(call, session);
        }

        await view.CloseAsync();
        var isOutputDamaged = view is RemoteCommandView commandView && commandView.WarnIfOutputAltered();
        var exitCode = watched.Steps.Select(s => s.ExitCode).FirstOrDefault(c => c is > 0);
        if (watched is { State: "paused", IsAtHealthCheck: true })
            return exitCode ?? ExitCodes.Failed;
        // An exit code explains a failure, but not that the run is paused and holds its locks.
        if (watched.State == "paused" || (watched.State != "completed" && exitCode is null))
            watched.PrintSummary(call.Printer.PrintStatus);
        else if (watched is { State: "failed", UndoHint: { } hint })
            call.Printer.PrintStatus($"{watched.Detail}; {hint}");
        if (exitCode is not null)
            return exitCode.Value;
        if (watched is { State: "completed", UndoHint: { } undo })
            call.Printer.PrintStatus(undo);
        return isInputDropped || (isOutputDamaged && watched.State == "completed") ? ExitCodes.Failed : ExitCodes.FromSessionState(watched.State);
    }

    /// <summary>
    /// Cancels a run that has not started executing. A running command is left to finish, because killing it could do more harm.
    /// </summary>
    private static async Task CancelForLateInputAsync(ApiCommandContext call, WatchedSession watched)
    {
        call.Printer.PrintStatus($"stdin_not_delivered: run {watched.Id} was submitted before standard input arrived. "
            + $"Save the input to a file first, then use: {CliExecutable.Name} do ... < FILE");
        if (watched.HasEnded || watched.State is "executing" or "rollback") return;
        try
        {
            await call.Client.Executions[watched.Id].Cancel.PostAsync(
                new CancelRequest { Reason = "standard input arrived after the command was submitted" }, call.CancellationToken);
        }
        catch (CliFailureException error)
        {
            call.Printer.PrintStatus($"run {watched.Id} could not be cancelled: {error.Message}");
        }
    }
}
