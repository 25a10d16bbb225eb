using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Hosts.Connections;

namespace Cavra.Actors.WorkerAgent.Hosts.Commands;

/// <summary>
/// Splits the standard output of a multi-host process (<see cref="ConnectorLaunch.ReportsPerHostStatus"/>) into one stream per host, and collects
/// each host's result.
/// </summary>
internal sealed class MultiHostOutputReader : IDisposable
{
    /// <summary>Longer lines are not parsed as events. They are passed through as ordinary output.</summary>
    private const int MaxEventLineBytes = 256 * 1024;

    private readonly StepExecution _step;
    private readonly StepOutputPump _pump;
    private readonly Dictionary<string, ReportedHostState> _hosts;
    private readonly FetchedFileReceiver _files;

    // Both buffers hold unredacted output, so they are pinned to prevent GC copies and cleared on disposal.
    private readonly byte[] _lineBuffer = GC.AllocateUninitializedArray<byte>(MaxEventLineBytes, pinned: true);
    private readonly byte[] _textBuffer = GC.AllocateUninitializedArray<byte>(MaxEventLineBytes, pinned: true);

    private readonly HashSet<string> _neededHosts = new(StringComparer.Ordinal);
    private ConnectorCall? _call;

    internal MultiHostOutputReader(StepExecution step, ImmutableArray<PlannedHost> hosts, StepOutputPump pump)
    {
        (_step, _pump, Hosts) = (step, pump, hosts);
        _files = new(step, hosts, pump);
        var tail = StepOutputExtractor.ShouldExtractOutputs(step)
            ? StepExpectationEvaluator.MaxSearchedChars
            : SandboxStepExecutor.ResultTailCharacters;
        _hosts = hosts.ToDictionary(
            h => h.Name, h => new ReportedHostState(new RedactingOutputDecoder("stdout", tail, step.Redactor.OpenStream(), h.Name), new(step)),
            StringComparer.Ordinal);
    }

    internal ImmutableArray<PlannedHost> Hosts { get; }

    /// <inheritdoc cref="ConnectorCall.DelegateHosts"/>
    internal ImmutableArray<PlannedHost> DelegateHosts { get; init; } = [];

    /// <summary>The step's other hosts that the process asked to reach. Empty if it has already started to work on a host.</summary>
    internal ImmutableArray<PlannedHost> NeededHosts =>
        HasHostEvents ? [] : [.. _step.Planned!.Hosts.Where(h => _neededHosts.Contains(h.Name) && !_hosts.ContainsKey(h.Name))];

    /// <summary>Whether the process reported an event for any host.</summary>
    internal bool HasHostEvents => _hosts.Values.Any(h => h.HasEvents);

    /// <summary>Records why the last connection through a host's jump hosts failed. The process only sees a closed connection.</summary>
    internal void SetRouteFailure(string host, JumpHostRouteFailure? failure)
    {
        if (_hosts.TryGetValue(host, out var state))
            state.RouteFailure = failure;
    }

    /// <summary>Reads the process's output to the end. Lines that are not host events go to <paramref name="otherOutput"/>.</summary>
    internal async Task PumpOutputAsync(
        Stream source, RedactingOutputDecoder otherOutput, RunningCommand running, CancellationToken cancellationToken)
    {
        _call = running.Call!;
        var eventPrefix = Encoding.UTF8.GetBytes(_call.Nonce + " ");
        var filePrefix = Encoding.UTF8.GetBytes(_call.Nonce + "-file ");
        foreach (var host in _hosts.Values)
            _pump.RegisterStream(host.Output);
        _pump.RegisterStream(otherOutput);
        var length = 0;
        while (await source.ReadAsync(_lineBuffer.AsMemory(length), CancellationToken.None) is var read and > 0)
        {
            length += read;
            var consumed = 0;
            while (_lineBuffer.AsSpan(consumed, length - consumed).IndexOf((byte)'\n') is var end and >= 0)
            {
                var line = _lineBuffer.AsMemory(consumed, end + 1);
                await (line.Span.StartsWith(filePrefix)
                    ? _files.HandleEventAsync(line[filePrefix.Length..], running.Process.Input!, cancellationToken)
                    : ProcessLineAsync(line, eventPrefix, otherOutput));
                consumed += end + 1;
            }

            if (consumed == 0 && length == _lineBuffer.Length)
            {
                await _pump.WriteBytesAsync(otherOutput, _lineBuffer);
                consumed = length;
            }

            _lineBuffer.AsSpan(consumed, length - consumed).CopyTo(_lineBuffer);
            length -= consumed;
        }

        await _pump.WriteBytesAsync(otherOutput, _lineBuffer.AsMemory(0, length));
        await _pump.CompleteStreamAsync(otherOutput);
        foreach (var host in _hosts.Values)
            await _pump.CompleteStreamAsync(host.Output);
    }

    /// <summary>Returns each host's result after the process has exited.</summary>
    /// <param name="processResult">The result of the process as a whole.</param>
    internal IReadOnlyDictionary<string, StepExecutionResult> GetHostResults(StepExecutionResult processResult) =>
        Hosts.ToDictionary(h => h.Name, h => GetHostResult(h, _hosts[h.Name], processResult) with
        {
            AllProcessesExited = processResult.AllProcessesExited,
            ExecutionMs = processResult.ExecutionMs,
            Artifacts = _files.GetSavedFiles(h.Name),
        });

    public void Dispose()
    {
        _files.Dispose();
        Array.Clear(_lineBuffer);
        Array.Clear(_textBuffer);
        foreach (var host in _hosts.Values)
            host.Output.Dispose();
    }

    private StepExecutionResult GetHostResult(PlannedHost host, ReportedHostState state, StepExecutionResult processResult)
    {
        // Killing the local process does not stop work that is in progress on the host, so the outcome is unknown.
        if (state.IsBusy && state.FinalStatus is null)
            return CreateFailedResult(StepOutcome.Unknown, processResult.Reason ?? StepReason.ConnectionLost,
                $"the command may still be running on {host.Name}: {processResult.Detail}");
        // Drop the standard error tail. The detail already names the error, and the last line is only a fragment of a source excerpt or a
        // hint.
        if (!HasHostEvents && processResult.Outcome != StepOutcome.Succeeded)
            return processResult with { StderrTail = "" };
        switch (state.FinalStatus)
        {
            case "ok" when processResult.Reason == StepReason.ExitCode && _hosts.Values.All(other => other.FinalStatus == "ok"):
                return CreateFailedResult(
                    StepOutcome.Failed, StepReason.ExitCode, $"no host reported a failure, but the process failed: {processResult.Detail}");
            case "ok":
                var outputs = StepOutputExtractor.ExtractOutputs(
                    _step, () => state.Output.GetTail(StepExpectationEvaluator.MaxSearchedChars), out var outputError);
                return outputError is null
                    ? new StepExecutionResult
                    {
                        Outcome = StepOutcome.Succeeded,
                        Outputs = outputs,
                        Detail = state.Detail,
                        StdoutTail = state.Output.GetTail(SandboxStepExecutor.ResultTailCharacters),
                    }
                    : CreateFailedResult(StepOutcome.Failed, StepReason.ExpectationFailed, outputError);
            case "failed":
                return CreateFailedResult(StepOutcome.Failed, StepReason.ExitCode, state.Detail);
            case "unreachable" when state.HasRunTask:
                return CreateFailedResult(StepOutcome.Unknown, StepReason.ConnectionLost, $"the connection to {host.Name} was lost: {state.Detail}");
            case "stopped" or null when state.HasRunTask:
                return CreateFailedResult(StepOutcome.Failed, processResult.Reason ?? StepReason.Cancelled, state.Detail is { Length: > 0 } detail
                    ? detail
                    : processResult.Detail);
            case null when processResult.Reason == StepReason.ExitCode && _hosts.Values.All(other => other.FinalStatus is null):
                return StepExecutionResult.CreateNotRun(
                    StepReason.ExitCode, $"the process exited before it reached {host.Name}: {processResult.Detail}");
            case "unreachable" or null when processResult.Reason is not (StepReason.Timeout or StepReason.Cancelled):
                return CreateUnreachableResult(host, state, processResult);
            default:
                var cause = state.FinalStatus == "waiting" ? state.Detail : "";
                return StepExecutionResult.CreateNotRun(
                    processResult.Reason ?? StepReason.Cancelled, $"the process exited before it reached {host.Name}{cause}");
        }
    }

    private StepExecutionResult CreateUnreachableResult(PlannedHost host, ReportedHostState state, StepExecutionResult processResult)
    {
        var message = state.RouteFailure is { } route ? _step.Redactor.MaskText(route.Message) : state.Detail;
        var failure = StepConnectorRegistry.GetForStep(_step.Planned!).ClassifyFailure(
            _call! with { Host = host },
            new ConnectorExitResult(processResult.ExitCode, CommandStarted: false, CommandExitCode: null,
                message)
            { HasHostStatus = state.HasEvents, FailedJumpHost = state.RouteFailure?.JumpHost })!;
        return CreateFailedResult(failure.Outcome, failure.Reason, failure.Detail);
    }

    private static StepExecutionResult CreateFailedResult(StepOutcome outcome, StepReason reason, string? detail) =>
        new() { Outcome = outcome, Reason = reason, Detail = detail };

    private async Task ProcessLineAsync(ReadOnlyMemory<byte> line, byte[] eventPrefix, RedactingOutputDecoder otherOutput)
    {
        if (!line.Span.StartsWith(eventPrefix) || ParseHostEvent(line.Span[eventPrefix.Length..]) is not var (host, length))
            await _pump.WriteBytesAsync(otherOutput, line);
        else if (length > 0)
            await _pump.WriteBytesAsync(host.Output, _textBuffer.AsMemory(0, length));
    }

    /// <summary>
    /// Parses a host event. Returns its host and the number of text bytes written to <see cref="_textBuffer"/>, or null if the line is not an
    /// event.
    /// </summary>
    private (ReportedHostState Host, int Text)? ParseHostEvent(ReadOnlySpan<byte> json)
    {
        ReportedHostState? host = null;
        var textLength = 0;
        try
        {
            var reader = new Utf8JsonReader(json);
            string? field = null;
            while (reader.Read())
            {
                if (reader.TokenType == JsonTokenType.PropertyName)
                    field = reader.GetString();
                else if (reader.TokenType is not (JsonTokenType.True or JsonTokenType.False or JsonTokenType.String))
                    continue;
                else if (field == "host")
                    host = _hosts.GetValueOrDefault(ReadRedactedString(reader));
                else if (field == "text" && reader.TokenType == JsonTokenType.String)
                    textLength = reader.CopyString(_textBuffer);
                else if (field == "needs" && _neededHosts.Count < _step.Planned!.Hosts.Length)
                    _neededHosts.Add(ReadRedactedString(reader));
                else if (field == "omitted")
                    host?.Omitted.Append(ReadRedactedString(reader));
                else if (field == "truncated" && host is not null)
                    textLength = Encoding.UTF8.GetBytes(host.Omitted.TakeSummary(), _textBuffer);
                else if (host is not null)
                    host.ApplyEventField(field, reader.TokenType == JsonTokenType.True, ReadRedactedString(reader));
            }
        }
        catch (JsonException)
        {
            return null;
        }

        return host is null ? null : (host, textLength);
    }

    private string ReadRedactedString(Utf8JsonReader reader) =>
        reader.TokenType == JsonTokenType.String ? _step.Redactor.MaskText(reader.GetString()!) : "";

    /// <summary>The output and status that the process has reported for one host.</summary>
    private sealed class ReportedHostState(RedactingOutputDecoder output, OmittedTextSummarizer omitted)
    {
        internal RedactingOutputDecoder Output { get; } = output;

        internal OmittedTextSummarizer Omitted { get; } = omitted;

        internal JumpHostRouteFailure? RouteFailure { get; set; }

        internal bool HasEvents { get; private set; }

        internal bool IsBusy { get; private set; }

        /// <summary>Whether any task ran to completion on the host.</summary>
        internal bool HasRunTask { get; private set; }

        internal string? FinalStatus { get; private set; }

        internal string Detail { get; private set; } = "";

        internal void ApplyEventField(string? field, bool flag, string text)
        {
            HasEvents = true;
            // Reset the status when work starts after a final status: it belongs to the command's next playbook.
            if (field == "busy")
                (IsBusy, FinalStatus, Detail) = flag ? (true, null, "") : (false, FinalStatus, Detail);
            else if (field == "ran")
                HasRunTask |= flag;
            else if (field == "end")
                FinalStatus = text;
            else if (field == "detail")
                Detail = text;
        }
    }
}
