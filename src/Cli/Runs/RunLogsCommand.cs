using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run logs</c>, which prints the output of all steps, retries and rollbacks in order.</summary>
internal sealed class RunLogsCommand(ApiCommandContext call, JsonElement session, int? stepFilter, string? hostFilter)
{
    // With these values, following gives up after about five minutes without a connection.
    private const int MaxReconnectAttempts = 60;
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(5);

    private const int StepPageSize = 200;
    private readonly OutputLineAssembler _lines = new();
    private readonly Dictionary<string, string> _stepNames = session.GetItems("steps").ToDictionary(s => s.GetText("step_number"), s => s.GetText("name"));
    private readonly bool _isLargeRun = BriefResponseReader.IsExcerpt(session);
    private (int Step, string Heading)? _section;
    private bool _canLoadStepNames = BriefResponseReader.IsExcerpt(session) && !call.Printer.IsJson;
    private bool _hasRemovedOutput;

    internal static Command Create(CliContext context)
    {
        var id = RunCommands.CreateIdArgument();
        var follow = new Option<bool>("--follow", "-f") { Description = "Keep printing new output until the run ends" };
        var step = new Option<int?>("--step", "-s") { Description = "Show only the output of this step", HelpName = "N" };
        var host = new Option<string?>("--host") { Description = "Show only the output from this host", HelpName = "NAME" };
        var command = new Command(
            "logs",
            "Print the logs of a run\nPrints the output of all steps, retries and rollbacks, with secrets redacted. With -o json, the command "
                + "prints one output event per line.")
        {
            id, follow, step, host,
        };
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var session = await BriefResponseReader.GetRunAsync(call, call.GetValue(id));
            var stepCount = session.GetInt64OrNull("summary.step_count") ?? session.GetItems("steps").Count();
            if (call.GetValue(step) is { } number && (number < 1 || number > stepCount))
                throw new CliFailureException($"run {call.GetValue(id)} has no step {number}.", ExitCodes.Usage);
            await new RunLogsCommand(call, session, call.GetValue(step), call.GetValue(host))
                .PrintLogsAsync(call.GetValue(id), call.GetValue(follow));
            return ExitCodes.Ok;
        });
    }

    private async Task PrintLogsAsync(long id, bool follow)
    {
        // The server cannot combine the step filter with waiting.
        var options = follow ? "&wait=25" : _isLargeRun && stepFilter is not null ? $"&step={stepFilter}" : "";
        try
        {
            for (long since = 0; ;)
            {
                var page = await GetWithReconnectAsync(RunCommands.GetSessionPath(id, $"/events?since={since}&limit=1000{options}"), follow);
                foreach (var envelope in page.GetItems("events"))
                {
                    if (GetStepToPrint(envelope) is { } step) await LoadStepNameAsync(id, step, follow);
                    HandleEvent(envelope, id, follow && since > 0);
                }
                since = page.GetInt64OrNull("next") ?? since;
                if (page.IsTrue("end") || (!follow && (!page.GetItems("events").Any() || since >= session.GetInt64OrNull("last_event_seq")))) break;
                if (follow && since == session.GetInt64OrNull("last_event_seq") && page.GetItems("events").Any() && RunShowCommand.IsWaitingForPerson(session))
                    PrintWaitingStatus(id, StateNameFormatter.FormatSessionState(session.GetText("state")));
            }
        }
        catch (OperationCanceledException) when (follow && call.CancellationToken.IsCancellationRequested)
        {
            // Ctrl-C is the usual way to stop following.
        }
        FlushSection();
        if (_hasRemovedOutput) call.Printer.PrintStatus($"the logs of run {id} were removed by the retention rules");
        else if (_section is null && !call.Printer.IsJson) call.Printer.PrintStatus("no output");
    }

    /// <summary>Loads the name of a step that the brief form omitted, together with the other names on its page.</summary>
    private async Task LoadStepNameAsync(long id, int step, bool follow)
    {
        if (!_canLoadStepNames || _stepNames.ContainsKey(step.ToString(CultureInfo.InvariantCulture))) return;
        var query = stepFilter is not null ? $"from={step}&limit=1"
            : hostFilter is not null ? $"from={step}&limit={StepPageSize}&host={Uri.EscapeDataString(hostFilter)}"
            : $"from={step - ((step - 1) % StepPageSize)}&limit={StepPageSize}";
        try
        {
            var page = await GetWithReconnectAsync(RunCommands.GetSessionPath(id, $"/steps?{query}"), follow);
            foreach (var item in page.GetItems("items")) _stepNames[item.GetText("step_number")] = item.GetText("name");
            _stepNames.TryAdd(step.ToString(CultureInfo.InvariantCulture), "");
        }
        catch (CliFailureException e) when (e is not LoginRequiredException)
        {
            // During an upgrade, a server of the previous release lacks this route. Print the remaining logs without the missing names.
            _canLoadStepNames = false;
        }
    }

    private async Task<JsonElement> GetWithReconnectAsync(string path, bool follow)
    {
        for (var attempts = 0; ; attempts++)
        {
            try
            {
                return await call.Api.GetAsync(path, call.CancellationToken);
            }
            catch (CliFailureException e) when (follow && attempts < MaxReconnectAttempts && e is ApiUnreachableException or UnknownOutcomeException)
            {
                if (attempts == 0) call.Printer.PrintStatus("connection lost; reconnecting (the run is not affected)");
                await call.Context.Delay(ReconnectDelay, call.CancellationToken);
            }
        }
    }

    private void HandleEvent(JsonElement envelope, long id, bool isLive)
    {
        var (kind, payload) = (envelope.GetText("event"), envelope.GetByPath("payload"));
        if (kind is "execution.step.completed" or "execution.step.failed" or "execution.rollback.completed") FlushSection();
        if (isLive && kind == "session.paused" && envelope.GetInt64OrNull("event_id") > session.GetInt64OrNull("last_event_seq"))
            PrintWaitingStatus(id, "paused");
        if (GetStepToPrint(envelope) is not { } step) return;
        if (payload.GetByPath("data").ValueKind != JsonValueKind.String) _hasRemovedOutput = true;
        else if (call.Printer.IsJson) call.Printer.PrintJson(envelope, indented: false);
        else PrintChunk(step, payload);
    }

    /// <summary>Returns the step number of an output event that matches the filters, or null for any other event.</summary>
    private int? GetStepToPrint(JsonElement envelope)
    {
        if (envelope.GetText("event") != "execution.step.output" || (int?)envelope.GetInt64OrNull("step_number") is not { } step) return null;
        return (stepFilter ?? step) == step && (hostFilter is null || envelope.GetText("payload.host") == hostFilter) ? step : null;
    }

    private void PrintWaitingStatus(long id, string state) => call.Printer.PrintStatus($"run {id} is {state}; to stop following, press Ctrl-C");

    private void PrintChunk(int step, JsonElement payload)
    {
        var suffix = payload.IsTrue("is_rollback") ? " (rollback)" : payload.GetInt64OrNull("attempt") is > 1 and var n ? $" (attempt {n})" : "";
        var name = _stepNames.GetValueOrDefault(step.ToString(CultureInfo.InvariantCulture));
        var heading = $"==> step {step}{(string.IsNullOrEmpty(name) ? "" : $": {name}")}{suffix}";
        if (_section?.Heading != heading)
        {
            FlushSection();
            call.Printer.PrintLine(heading);
            _section = (step, heading);
        }
        var host = payload.GetText("host");
        foreach (var line in _lines.AppendChunk(step, payload.GetText("chunk_type"), payload.GetText("data"), host)) PrintOutputLine(host, line);
    }

    private void FlushSection()
    {
        if (_section is not var (step, _)) return;
        foreach (var (_, line, host) in _lines.Flush(step)) PrintOutputLine(host, line);
    }

    private void PrintOutputLine(string host, string line) =>
        call.Context.Out.WriteLine(TerminalTextEscaper.EscapeMultiline(host.Length == 0 || hostFilter is not null ? line : $"{host} | {line}"));
}
