using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.Watching;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>
/// Shows a remote command as if it ran locally. Its output goes to the matching stream, and status messages appear only when it waits for
/// approval or fails.
/// </summary>
internal sealed class CommandView(ApiCall call, WatchedRun run) : WatchView
{
    private readonly OutputLines _output = new();
    private bool _hasBinaryOutput;
    private bool _isTruncated;
    private bool _isMasked;

    internal override void Remark(string text) => call.Printer.Remark(text);

    internal override void Show(JsonElement envelope)
    {
        var payload = envelope.At("payload");
        var step = (int)(envelope.Number("step_number") ?? 0);
        _isTruncated |= payload.IsTrue("truncated");
        _isMasked |= payload.Items("redactions").Any();
        switch (envelope.Text("event"))
        {
            case "execution.step.output":
                ShowOutput(step, payload.Text("chunk_type"), payload.Text("data"), payload.Text("host"));
                break;
            case "approval.requested":
                Remark($"waiting for approval ({payload.Text("quorum")}): {ThisCommand.Name} approve {run.Id}");
                break;
            case "execution.step.hosts":
                foreach (var failed in payload.Items("hosts").Where(h => h.Text("state") == "failed" && h.Text("reason") != "exit_code"))
                    Remark($"{failed.Text("host")}: {failed.Text("reason")} {failed.Text("detail")}".TrimEnd());
                break;
            case "execution.step.failed" when payload.Text("exit_code").Length == 0:
                Remark($"{payload.Text("reason")} {payload.Text("detail")}".TrimEnd());
                break;
        }
    }

    internal override Task CloseAsync()
    {
        foreach (var step in run.Steps)
            foreach (var (stream, line, host) in _output.Flush(step.Number)) Write(step.Number, stream, line, host);
        return Task.CompletedTask;
    }

    /// <summary>Warns if redirected output differs from what the command wrote.</summary>
    /// <returns>Whether any data was lost. Masking a secret is intentional and is not reported as data loss.</returns>
    internal bool ReportDamage()
    {
        if (call.Context.IsTerminal) return false;
        if (_hasBinaryOutput)
        {
            Remark("output_not_intact: the command wrote binary data, and only UTF-8 text is delivered unchanged. To get a file, run: "
                + $"{ThisCommand.Name} do --hosts HOST -- base64 PATH | base64 -d > FILE");
        }

        if (_isTruncated)
            Remark($"output_not_intact: the output exceeded the limit. To get a large file, use a runbook step with 'keep', then: {ThisCommand.Name} run files ID");
        if (_isMasked) Remark("secrets in the output were masked");
        return _hasBinaryOutput || _isTruncated;
    }

    private void ShowOutput(int step, string stream, string data, string host)
    {
        // The worker replaces NUL and invalid UTF-8 with this character.
        _hasBinaryOutput |= stream == "stdout" && data.Contains('\uFFFD', StringComparison.Ordinal);
        if (stream == "stdout" && !call.Context.IsTerminal && run.Step(step).Hosts.Count <= 1 && !run.Steps.Skip(1).Any()) call.Context.Out.Write(data);
        else foreach (var line in _output.Add(step, stream, data, host)) Write(step, stream, line, host);
    }

    private void Write(int step, string stream, string line, string host)
    {
        // Prefix lines with the host name only if the step has several hosts.
        var hosts = run.Step(step).Hosts;
        var text = hosts.Count > 1 ? $"{host.PadRight(run.Step(step).LongestHost)}  {line}" : line;
        var to = stream == "stdout" ? call.Context.Out : call.Context.Error;
        // Write the text unchanged to a file or pipe, but escape control characters for a terminal.
        to.WriteLine(call.Context.IsTerminal ? SafeText.Block(text) : text);
    }
}
