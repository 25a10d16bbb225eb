using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Investigations;

/// <summary><c>cavra do</c>: runs a command in an investigation, prints what it prints, and exits as it does.</summary>
internal sealed class DoCommand
{
    private readonly Argument<string[]> _command = new("COMMAND")
    {
        Description = "What runs, behind --. One argument with blanks is read as a shell would: 'df -h | sort'.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<string?> _ticket = new("--ticket", "-t")
    {
        Description = $"The ticket that is looked into (else {InvestigationApi.Variable}, else your only open investigation).",
        HelpName = "ID",
    };
    private readonly Option<long?> _run = new("--run") { Description = "Look at the hosts of this paused run, in place of an investigation.", HelpName = "ID" };
    private readonly Option<string[]> _hosts = new("--hosts") { Description = "Hosts, or selectors such as role=web; repeat for more.", HelpName = "HOSTS" };
    private readonly Option<string?> _become = new("--become") { Description = "The account that it becomes there, such as root.", HelpName = "USER" };
    private readonly Option<string?> _timeout = new("--timeout") { Description = "Its time limit, such as 30s; 5m when not given.", HelpName = "TIME" };
    private readonly Option<string?> _rollback = new("--rollback") { Description = "What undoes it: runs when it fails, and stands in the draft.", HelpName = "COMMAND" };
    private readonly Option<string?> _noRollback = new("--no-rollback") { Description = "Why nothing undoes it.", HelpName = "TEXT" };
    private readonly Option<string?> _reason = new("--reason", "-r") { Description = "Why; approvers see it.", HelpName = "TEXT" };
    private readonly Option<string?> _use = new("--use") { Description = "A stored runbook, in place of a command.", HelpName = "RUNBOOK" };
    private readonly Option<string[]> _input = new("--input", "-i") { Description = "An input of it, NAME=VALUE; repeat for more.", HelpName = "NAME=VALUE" };
    private readonly Option<string?> _comment = new("--comment") { Description = "Say something, in place of a command.", HelpName = "TEXT" };
    private readonly Option<bool> _noStdin = new("--no-stdin", "-n") { Description = "Do not read standard input or send it to the command." };

    internal static Command Create(CliContext context)
    {
        var own = new DoCommand();
        var command = new Command("do", "Run a command in an investigation. It exits as the command does.")
        {
            own._command, own._ticket, own._run, own._hosts, own._become, own._timeout, own._rollback, own._noRollback, own._reason, own._use,
            own._input, own._comment, own._noStdin,
        };
        command.Validators.Add(result =>
        {
            var isCommand = result.GetValue(own._command) is { Length: > 0 };
            bool[] given = [isCommand, result.GetValue(own._use) is not null, result.GetValue(own._comment) is not null];
            if (given.Count(g => g) != 1) result.AddError("Give a command behind --, or --use RUNBOOK, or --comment TEXT.");
        });
        return command.Acting(context, "operator", own.Act);
    }

    private async Task<int> Act(ApiCall call)
    {
        var place = call.Value(_run) is { } run
            ? RunCommands.Path(run)
            : InvestigationApi.Path(await InvestigationApi.Current(call, call.Value(_ticket)));
        if (call.Value(_comment) is { } words)
        {
            var comment = await call.Api.PostAsync(place + "/comments", json => json.WriteString("text", words), RunStart.NewKey(), call.Stop);
            return call.Printer.Answer(comment, () => { });
        }

        var inputs = await RunInputs.Read(call, call.Value(_use), call.Value(_input) ?? []);
        // One argument is what a person typed in quotes; several are the words of a command.
        var command = call.Value(_command) switch
        {
            null or [] => null,
            [var typed] => typed,
            var several => string.Join(' ', several.Select(ShellQuoting.Quote)),
        };
        var stdin = call.Value(_noStdin) || (command is not null && !CommandInput.MayRead(command)) ? null : PipedInput.Open(call.Context);
        var piped = stdin is null ? [] : await stdin.ReadAsync(call.Stop);
        if (piped is null)
        {
            call.Printer.Remark("standard input is idle, so the command gets none; add --no-stdin to skip this wait");
        }
        else if (piped.Length > 0)
        {
            command = CommandInput.Attach(command ?? throw CommandInput.Refuse("the steps of a runbook do not read it"), piped);
            call.Printer.Remark($"sending {piped.Length} bytes of standard input as part of the command; everyone who sees the run can read them");
        }

        var session = await call.Api.PostAsync(place + "/commands", json => Write(json, call, command, inputs), RunStart.NewKey(), call.Stop);
        return await Follow(call, session, piped is null ? stdin : null);
    }

    private void Write(Utf8JsonWriter json, ApiCall call, string? command, IReadOnlyList<(string Name, JsonElement Value)> inputs)
    {
        void Optional(string name, string? value)
        {
            if (value is not null) json.WriteString(name, value);
        }

        Optional("command", command);
        Optional("runbook_id", call.Value(_use));
        Optional("become", call.Value(_become));
        Optional("timeout", call.Value(_timeout));
        Optional("rollback", call.Value(_rollback));
        Optional("no_rollback", call.Value(_noRollback));
        Optional("reason", call.Value(_reason));
        if (call.Value(_hosts) is { Length: > 0 } hosts)
        {
            json.WriteStartArray("hosts");
            foreach (var host in hosts.SelectMany(h => h.Split(' ', StringSplitOptions.RemoveEmptyEntries))) json.WriteStringValue(host);
            json.WriteEndArray();
        }

        if (inputs.Count == 0) return;
        json.WriteStartObject("inputs");
        foreach (var (name, value) in inputs)
        {
            json.WritePropertyName(name);
            value.WriteTo(json);
        }

        json.WriteEndObject();
    }

    /// <param name="idle">Standard input that was idle when the run started; null if it was read to its end or not at all.</param>
    private static async Task<int> Follow(ApiCall call, JsonElement session, PipedInput? idle)
    {
        var watched = new WatchedRun(session, 0);
        await using WatchView view = call.Printer.Json ? new JsonLinesView(call) : new CommandView(call, watched);
        var isInputDropped = false;
        try
        {
            var following = new RunWatcher(call, watched, view, leaveWhenPaused: true).FollowAsync();
            if (idle is not null) await Task.WhenAny(following, idle.Arrival);
            isInputDropped = idle?.Arrival is { IsCompletedSuccessfully: true } arrival && await arrival > 0;
            if (isInputDropped) await CancelForLateInputAsync(call, watched);
            await following;
        }
        catch (OperationCanceledException) when (call.Stop.IsCancellationRequested)
        {
            call.Printer.Remark($"stopped watching; run {watched.Id} goes on. End it: {ThisCommand.Name} run cancel {watched.Id} --reason TEXT");
            return ExitCodes.GoesOn;
        }

        await view.CloseAsync();
        var isOutputDamaged = view is CommandView printed && printed.ReportDamage();
        if (watched.Steps.Select(s => s.ExitCode).FirstOrDefault(c => c is > 0) is { } code) return code;
        if (watched.State != "completed") call.Printer.Remark(watched.Verdict());
        return isInputDropped || (isOutputDamaged && watched.State == "completed") ? ExitCodes.Failed : ExitCodes.Mirror(watched.State);
    }

    /// <summary>Cancels a run that has not begun. A running command is left to finish, because killing it could do more harm.</summary>
    private static async Task CancelForLateInputAsync(ApiCall call, WatchedRun watched)
    {
        call.Printer.Remark($"stdin_not_delivered: standard input arrived after run {watched.Id} was submitted without it. "
            + $"Save the input to a file first, then use: {ThisCommand.Name} do ... < FILE");
        if (watched.HasEnded || watched.State is "executing" or "rollback") return;
        try
        {
            await call.Api.PostAsync(
                RunCommands.Path(watched.Id, "/cancel"), json => json.WriteString("reason", "its standard input arrived too late"), RunStart.NewKey(), call.Stop);
        }
        catch (CliFailureException error)
        {
            call.Printer.Remark($"run {watched.Id} could not be cancelled: {error.Message}");
        }
    }
}
