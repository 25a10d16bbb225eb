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

    internal static Command Create(CliContext context)
    {
        var own = new DoCommand();
        var command = new Command("do", "Run a command in an investigation. It exits as the command does.")
        {
            own._command, own._ticket, own._run, own._hosts, own._become, own._timeout, own._rollback, own._noRollback, own._reason, own._use,
            own._input, own._comment,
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
        var session = await call.Api.PostAsync(place + "/commands", json => Write(json, call, inputs), RunStart.NewKey(), call.Stop);
        return await Follow(call, session);
    }

    private void Write(Utf8JsonWriter json, ApiCall call, IReadOnlyList<(string Name, JsonElement Value)> inputs)
    {
        void Optional(string name, string? value)
        {
            if (value is not null) json.WriteString(name, value);
        }

        // One argument is what a person typed in quotes; several are the words of a command.
        Optional("command", call.Value(_command) switch
        {
            [] => null,
            [var typed] => typed,
            var words => string.Join(' ', words.Select(ShellQuoting.Quote)),
        });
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

    private static async Task<int> Follow(ApiCall call, JsonElement session)
    {
        var watched = new WatchedRun(session, 0);
        await using WatchView view = call.Printer.Json ? new JsonLinesView(call) : new CommandView(call, watched);
        try
        {
            await new RunWatcher(call, watched, view, leaveWhenPaused: true).FollowAsync();
        }
        catch (OperationCanceledException) when (call.Stop.IsCancellationRequested)
        {
            call.Printer.Remark($"stopped watching; run {watched.Id} goes on. End it: {ThisCommand.Name} run cancel {watched.Id} --reason TEXT");
            return ExitCodes.GoesOn;
        }

        await view.CloseAsync();
        if (watched.Steps.Select(s => s.ExitCode).FirstOrDefault(c => c is > 0) is { } code) return code;
        if (watched.State != "completed") call.Printer.Remark(watched.Verdict());
        return ExitCodes.Mirror(watched.State);
    }
}
