using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run logs</c>, which prints the output of all steps, retries and rollbacks in order.</summary>
internal sealed class RunLogsCommand(ApiCommandContext call, SessionView session, int? stepFilter, string? hostFilter)
{
    // With these values, following gives up after about five minutes without a connection.
    private const int MaxReconnectAttempts = 60;
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(5);

    private const int StepPageSize = 200;
    private readonly OutputLineAssembler _lines = new();
    private readonly Dictionary<long, string> _headings = session.Steps.ToDictionary(s => s.StepNumber, s => s.ToHeading());
    private readonly HashSet<long> _sandboxSteps = [.. session.Steps.Where(s => s.RunsInSandbox()).Select(s => s.StepNumber)];
    private readonly Dictionary<(long? Step, string Host), string> _runningItems = [];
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
        return command.WithApiHandler(context, "operator", async call =>
        {
            var session = await BriefResponseReader.GetRunAsync(call, call.GetValue(id));
            var stepCount = session.Summary.Exists ? session.Summary.StepCount : session.Steps.Count;
            if (call.GetValue(step) is { } number && (number < 1 || number > stepCount))
                throw new CliFailureException($"run {call.GetValue(id)} has no step {number}.", ExitCodes.Usage);
            await new RunLogsCommand(call, session, call.GetValue(step), call.GetValue(host))
                .PrintLogsAsync(call.GetValue(id), call.GetValue(follow));
            return ExitCodes.Ok;
        });
    }

    private async Task PrintLogsAsync(long id, bool follow)
    {
        try
        {
            for (long since = 0; ;)
            {
                var page = await GetEventsAsync(id, since, follow);
                foreach (var envelope in page.Events)
                {
                    if (GetStepToPrint(envelope) is { } step) await LoadStepNameAsync(id, step, follow);
                    HandleEvent(envelope, id, follow && since > 0);
                }
                since = Math.Max(page.Next, since);
                if (page.End || (!follow && (page.Events.Count == 0 || since >= session.LastEventSeq))) break;
                if (follow && since == session.LastEventSeq && page.Events.Count > 0 && RunShowCommand.IsWaitingForPerson(session.State))
                    PrintWaitingStatus(id, StateNameFormatter.FormatSessionState(session.State));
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

    private Task<SessionEventList> GetEventsAsync(long id, long since, bool follow)
    {
        var query = new ExecutionsItemEventsGetOptions { Since = since, Limit = 1000 };
        // The server cannot combine the step filter with waiting.
        if (follow) query.Wait = 25;
        else if (_isLargeRun) query.Step = stepFilter;
        return GetWithReconnectAsync(() => call.Client.Executions[id].Events.GetAsync(query, call.CancellationToken), follow);
    }

    /// <summary>Loads the name of a step that the brief form omitted, together with the other names on its page.</summary>
    private async Task LoadStepNameAsync(long id, int step, bool follow)
    {
        if (!_canLoadStepNames || _headings.ContainsKey(step)) return;
        ExecutionsItemStepsGetOptions query = stepFilter is not null ? new() { From = step, Limit = 1 }
            : hostFilter is not null ? new() { From = step, Limit = StepPageSize, Host = hostFilter }
            : new() { From = step - ((step - 1) % StepPageSize), Limit = StepPageSize };
        try
        {
            var page = await GetWithReconnectAsync(() => call.Client.Executions[id].Steps.GetAsync(query, call.CancellationToken), follow);
            foreach (var item in page.Items) _headings[item.StepNumber] = item.ToHeading();
            _sandboxSteps.UnionWith(page.Items.Where(item => item.RunsInSandbox()).Select(item => item.StepNumber));
            _headings.TryAdd(step, $"step {step}");
        }
        catch (CliFailureException e) when (e is not LoginRequiredException)
        {
            // The logs matter more than the names, so print the rest without them.
            _canLoadStepNames = false;
        }
    }

    private async Task<T> GetWithReconnectAsync<T>(Func<Task<T>> get, bool follow)
    {
        for (var attempts = 0; ; attempts++)
        {
            try
            {
                return await get();
            }
            catch (CliFailureException e) when (follow && attempts < MaxReconnectAttempts && e is ApiUnreachableException or UnknownOutcomeException)
            {
                if (attempts == 0) call.Printer.PrintStatus("connection lost; reconnecting (the run is not affected)");
                await call.Context.Delay(ReconnectDelay, call.CancellationToken);
            }
        }
    }

    private void HandleEvent(SessionEvent envelope, long id, bool isLive)
    {
        var kind = envelope.Event;
        var payload = envelope.Payload;
        if (kind is "execution.step.completed" or "execution.step.failed" or "execution.rollback.completed") FlushSection();
        foreach (var item in kind == "execution.step.items" ? payload.Items : [])
            _runningItems[(envelope.StepNumber, item.Host)] = ItemResultPrinter.Mention(item);
        if (isLive && kind == "session.paused" && envelope.EventId > session.LastEventSeq)
            PrintWaitingStatus(id, "paused");
        if (kind == "execution.inspection.output" && !call.Printer.IsJson) PrintInspection(envelope);
        if (GetStepToPrint(envelope) is not { } step) return;
        if (!payload.Has(nameof(payload.Data))) _hasRemovedOutput = true;
        else if (call.Printer.IsJson) call.Printer.PrintJson(envelope, indented: false);
        else PrintChunk(step, payload);
    }

    /// <summary>Returns the step number of an output event that matches the filters, or null for any other event.</summary>
    private int? GetStepToPrint(SessionEvent envelope)
    {
        if (envelope.Event != "execution.step.output" || (int?)envelope.StepNumber is not { } step) return null;
        return (stepFilter ?? step) == step && (hostFilter is null || envelope.Payload.Host == hostFilter) ? step : null;
    }

    /// <summary>Uses standard error, because scripts take standard output for that of the commands.</summary>
    private void PrintInspection(SessionEvent envelope)
    {
        var host = envelope.Payload.Host;
        if ((int?)envelope.StepNumber is not { } step || (stepFilter ?? step) != step || (hostFilter ?? host) != host) return;
        var subject = session.Steps.FirstOrDefault(each => each.StepNumber == step)?.ToMention() ?? $"step {step}";
        foreach (var line in _lines.AppendChunk(step, "inspection", envelope.Payload.Data, host))
            call.Context.Error.WriteLine(TerminalTextEscaper.EscapeMultiline($"before {subject}: {host} | {line}"));
    }

    private void PrintWaitingStatus(long id, string state) => call.Printer.PrintStatus($"run {id} is {state}; to stop following, press Ctrl-C");

    private void PrintChunk(int step, SessionEventPayload payload)
    {
        var suffix = payload.IsRollback ? " (rollback)"
            : _runningItems.TryGetValue((step, payload.Host), out var item) ? ", " + item
            : payload.Attempt is > 1 and var n ? $" (attempt {n})" : "";
        var heading = $"==> {_headings.GetValueOrDefault(step, $"step {step}")}{suffix}";
        if (_section != (step, heading))
        {
            FlushSection();
            call.Printer.PrintLine(heading);
            if (_sandboxSteps.Contains(step)) call.Printer.PrintStatus(ApiTextFormatter.FormatSandboxNotice("this step"));
            _section = (step, heading);
        }
        var host = payload.Host;
        var data = session.Steps is [var only] ? only.ToOutputText(payload.Data) : payload.Data;
        foreach (var line in _lines.AppendChunk(step, payload.ChunkType, data, host)) PrintOutputLine(host, line);
    }

    private void FlushSection()
    {
        if (_section is not var (step, _)) return;
        foreach (var (_, line, host) in _lines.Flush(step)) PrintOutputLine(host, line);
    }

    private void PrintOutputLine(string host, string line) =>
        call.Context.Out.WriteLine(TerminalTextEscaper.EscapeMultiline(host.Length == 0 || hostFilter is not null ? line : $"{host} | {line}"));
}
