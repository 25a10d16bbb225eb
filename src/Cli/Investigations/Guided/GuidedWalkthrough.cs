using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Investigations.Guided;

/// <summary>Implements <c>cavra investigate --guided</c>. All progress is stored on the server, so the user can resume anywhere.</summary>
internal sealed class GuidedWalkthrough
{
    private readonly ApiCommandContext _call;
    private readonly NotebookClient _client;
    private readonly NotebookPrinter _printer;
    private readonly string _ticket;

    internal GuidedWalkthrough(ApiCommandContext call, Investigation investigation)
    {
        _call = call;
        _client = new(call, investigation);
        _ticket = investigation.TicketId;
        _printer = new(call, _client);
        if (investigation.ClosedAt is not null)
            throw new CliFailureException($"the investigation of {_ticket} is closed. To open a new one, add --environment and --with FILE");
        if (investigation.Page.Length == 0)
            throw new CliFailureException($"the investigation of {_ticket} has no document to walk through. To attach one, add --with FILE", ExitCodes.Usage);
    }

    private string ResumeHint => $"To resume: {_call.Context.CommandName} investigate {Wire.ShellQuoting.Quote(_ticket)} --guided";

    /// <param name="usesCluster">Whether the user named a cluster, which replaces the saved hosts as the target.</param>
    internal async Task<int> RunAsync(GuidedOptions options, bool usesCluster)
    {
        await _client.LoadAsync();
        if (_client.Notebook.Problem is { Length: > 0 } problem) throw new CliFailureException(problem);
        if (usesCluster && _client.Notebook.Hosts.Count > 0) await _client.SetHostsAsync([]);
        await ApplyOptionsAsync(options);
        if (_call.Printer.TryPrintJson(_client.Notebook)) return ExitCodes.Ok;
        if (!_client.Blocks.Any())
        {
            _printer.PrintTextBefore(1);
            _call.Printer.PrintStatus($"The document has no commands. To run one of your own: {_call.Context.CommandName} do -- COMMAND");
            return ExitCodes.Ok;
        }

        if (await AnswerReader.OpenAsync(_call.Context) is not { } answers)
        {
            _printer.PrintList();
            _call.Printer.PrintStatus("Nothing was run, because guided mode needs a terminal. To use it in a script, pipe in one answer per line.");
            return ExitCodes.NeedsHuman;
        }

        try
        {
            return await WalkAsync(answers, _call.GetValue(options.Block));
        }
        catch (EndOfStreamException)
        {
            return Stop(answers.IsInteractive ? ExitCodes.Ok : ExitCodes.NeedsHuman);
        }
        catch (OperationCanceledException) when (_call.Context.CancellationToken.IsCancellationRequested)
        {
            _call.Printer.PrintStatus("");
            return Stop(ExitCodes.NeedsHuman);
        }
    }

    private async Task ApplyOptionsAsync(GuidedOptions options)
    {
        var count = _client.Blocks.Count();
        if (_call.GetValue(options.Block) is { } number && (number < 1 || number > count))
            throw new CliFailureException($"--block {number} does not exist; the document has {count} command block(s)", ExitCodes.Usage);
        var values = (_call.GetValue(options.Values) ?? []).Select(pair => pair.Split('=', 2))
            .SelectMany(pair => FindPlaceholderNames(pair[0]).Select(name => (name, pair[1]))).ToList();
        if (values.Count > 0) await _client.SaveValuesAsync(values);
        if (_call.GetValue(options.Hosts) is { Length: > 0 } hosts)
            await _client.SetHostsAsync(hosts.SelectMany(h => h.Split(' ', StringSplitOptions.RemoveEmptyEntries)));
    }

    /// <summary>Returns the placeholders that a --set name refers to. For example, pod-name matches both $POD_NAME and pod_name.</summary>
    private List<string> FindPlaceholderNames(string given)
    {
        static string Normalize(string name) => name.Trim('$', '<', '>').Replace('-', '_').Replace(' ', '_').ToLowerInvariant();
        var names = _client.Blocks.SelectMany(b => b.Placeholders).Select(p => p.Name).Distinct(StringComparer.Ordinal).ToList();
        return names.FindAll(name => Normalize(name) == Normalize(given)) is { Count: > 0 } found ? found : throw new CliFailureException(
            $"--set {given}: the document has no such placeholder; its placeholders are: {string.Join(", ", names.DefaultIfEmpty("none"))}", ExitCodes.Usage);
    }

    private async Task<int> WalkAsync(AnswerReader answers, int? firstBlock)
    {
        var running = _client.Blocks.FirstOrDefault(b => b.State == "running");
        var number = firstBlock ?? (int?)running?.Number ?? FindNextOpenBlock(0);
        if (_client.Blocks.Any(b => b.State != "pending")) _call.Printer.PrintStatus($"Progress: {_printer.FormatProgress()}.");
        while (number <= _client.Blocks.Count())
        {
            _printer.PrintTextBefore(number);
            var outcome = await new BlockDialog(_call, _client, _printer, answers, _client.Blocks.ElementAt(number - 1).Id).RunAsync();
            if (outcome.ExitCode is { } exitCode) return Stop(exitCode);
            number = outcome.GoTo ?? FindNextOpenBlock(number);
        }

        _printer.PrintTextBefore(number);
        _call.Printer.PrintStatus("");
        _call.Printer.PrintStatus($"End of the document. Blocks: {_printer.FormatProgress()}. To return to a block, add --block NUMBER.");
        _call.Printer.PrintStatus(
            $"To turn the blocks that succeeded into a runbook: {_call.Context.CommandName} runbook draft {Wire.ShellQuoting.Quote(_ticket)} --out FILE.md");
        return ExitCodes.Ok;
    }

    /// <summary>Returns the first later block that has neither succeeded nor been skipped, or the number after the last block.</summary>
    private int FindNextOpenBlock(int after) =>
        after + 1 + _client.Blocks.Skip(after).TakeWhile(b => b.State is "succeeded" or "skipped").Count();

    private int Stop(int exitCode)
    {
        _call.Printer.PrintStatus(ResumeHint);
        return exitCode;
    }
}
