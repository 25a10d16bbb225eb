using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Implements <c>cavra do</c>, which runs a command in an investigation, streams its output and exits with its exit code.</summary>
internal sealed class DoCommand
{
    private readonly Argument<string[]> _command = new("COMMAND")
    {
        Description = "Command to run, after --. A single argument with spaces is run as a shell command, such as 'df -h | sort'.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<string?> _ticket = new("--ticket", "-t")
    {
        Description = $"Ticket of the investigation (default: {InvestigationApi.Variable}, or your only open investigation)",
        HelpName = "ID",
    };
    private readonly Option<long?> _run = new("--run")
    {
        Description = "ID of a paused run whose hosts you want to inspect (used instead of an investigation)",
        HelpName = "ID",
    };
    private readonly Option<string[]> _hosts = new("--hosts")
    {
        Description = "Host name or selector, such as role=web (repeatable)",
        HelpName = "HOSTS",
    };
    private readonly Option<string?> _become = new("--become") { Description = "User to run the command as, such as root", HelpName = "USER" };
    private readonly Option<string?> _timeout = new("--timeout") { Description = "Command timeout, such as 30s (default: 5m)", HelpName = "TIME" };
    private readonly Option<string?> _rollback = new("--rollback")
    {
        Description = "Rollback command, which runs on failure and is included in the runbook draft",
        HelpName = "COMMAND",
    };
    private readonly Option<string?> _noRollback = new("--no-rollback") { Description = "Reason why the command has no rollback", HelpName = "TEXT" };
    private readonly Option<string?> _reason = new("--reason", "-r") { Description = "Reason, shown to approvers", HelpName = "TEXT" };
    private readonly Option<string?> _use = new("--use") { Description = "Run a saved runbook instead of a command", HelpName = "RUNBOOK" };
    private readonly Option<string[]> _input = new("--input", "-i")
    {
        Description = "Input for the --use runbook (repeatable)",
        HelpName = "NAME=VALUE",
    };
    private readonly Option<string?> _comment = new("--comment")
    {
        Description = "Add a comment to the investigation instead of running a command",
        HelpName = "TEXT",
    };
    private readonly Option<bool> _noStdin = new("--no-stdin", "-n") { Description = "Do not read standard input or send it to the command" };

    internal static Command Create(CliContext context)
    {
        var own = new DoCommand();
        var command = new Command("do", "Run a command in an investigation\nExits with the command's exit code.")
        {
            own._command, own._ticket, own._run, own._hosts, own._become, own._timeout, own._rollback, own._noRollback, own._reason, own._use,
            own._input, own._comment, own._noStdin,
        };
        command.Validators.Add(result =>
        {
            var isCommand = result.GetValue(own._command) is { Length: > 0 };
            bool[] given = [isCommand, result.GetValue(own._use) is not null, result.GetValue(own._comment) is not null];
            if (given.Count(g => g) != 1) result.AddError("Specify exactly one of: a command after --, --use RUNBOOK or --comment TEXT.");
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
        // A single argument is a quoted shell command. Several arguments are the words of a command, and each one is quoted.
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
            call.Printer.Remark("no data arrived on standard input, so the command runs without input; add --no-stdin to avoid waiting for it");
        }
        else if (piped.Length > 0)
        {
            command = CommandInput.Attach(command ?? throw CommandInput.Refuse("runbook steps cannot read standard input"), piped);
            call.Printer.Remark($"sending {piped.Length} bytes of standard input as part of the command; anyone who can view the run can read this data");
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

    /// <summary>Streams the run's output until the run stops, and returns the exit code.</summary>
    /// <param name="idle">Standard input that had no data when the run started. Null if the input was fully read or is not used.</param>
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
            call.Printer.Remark(
                $"stopped watching; run {watched.Id} is still active. To cancel it: {ThisCommand.Name} run cancel {watched.Id} --reason TEXT");
            return ExitCodes.GoesOn;
        }

        await view.CloseAsync();
        var isOutputDamaged = view is CommandView printed && printed.ReportDamage();
        if (watched.Steps.Select(s => s.ExitCode).FirstOrDefault(c => c is > 0) is { } code) return code;
        if (watched.State != "completed") call.Printer.Remark(watched.Verdict());
        return isInputDropped || (isOutputDamaged && watched.State == "completed") ? ExitCodes.Failed : ExitCodes.Mirror(watched.State);
    }

    /// <summary>
    /// Cancels a run that has not started executing. A running command is left to finish, because killing it could do more harm.
    /// </summary>
    private static async Task CancelForLateInputAsync(ApiCall call, WatchedRun watched)
    {
        call.Printer.Remark($"stdin_not_delivered: standard input arrived after run {watched.Id} was submitted without it. "
            + $"Save the input to a file first, then use: {ThisCommand.Name} do ... < FILE");
        if (watched.HasEnded || watched.State is "executing" or "rollback") return;
        try
        {
            await call.Api.PostAsync(
                RunCommands.Path(watched.Id, "/cancel"),
                json => json.WriteString("reason", "standard input arrived after the command was submitted"), RunStart.NewKey(), call.Stop);
        }
        catch (CliFailureException error)
        {
            call.Printer.Remark($"run {watched.Id} could not be cancelled: {error.Message}");
        }
    }
}
