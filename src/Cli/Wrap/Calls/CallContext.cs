using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.State;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Cli.Wrap.Calls;

/// <summary>What one call of a drop-in works with.</summary>
/// <param name="Console">The call's own streams.</param>
/// <param name="Api">The connection. Its streams lead nowhere, because the real programs print no progress.</param>
/// <param name="Script">The script that made the call.</param>
internal sealed record CallContext(CliContext Console, ApiCommandContext Api, WrapFolder Folder, WrapSettings Settings, string Script)
{
    private const int MaxQueuedNotices = 100;

    internal string SelectTicket(string environment) => Folder.Read().Tickets.GetValueOrDefault(environment)
        ?? Folder.Update(ledger => ledger.SelectTicket(Settings.Ticket, environment));

    internal string FormatLink(long run) => Api.Api.Target.GetConsoleUrl(FormattableString.Invariant($"/executions/{run}"));

    /// <summary>An agent reads its call's output. A script may capture that as data, so its notices go to the wrapper's terminal.</summary>
    internal void Notify(string text)
    {
        if (Settings.IsAgent)
            Console.Error.WriteLine("cavra: " + TerminalTextEscaper.EscapeLine(text));
        else
            Folder.Update(ledger => ledger.Notices = [.. ledger.Notices.TakeLast(MaxQueuedNotices - 1), "cavra: " + text]);
    }

    /// <summary>Reads all of standard input. If it is open but silent, and the command can do without, returns the pending read.</summary>
    internal async Task<(byte[] Data, Task<int>? LateInput)> ReadInputAsync(string command, int maxBytes)
    {
        var (data, lateInput) = await OpenInputAsync(command, maxBytes);
        return (data.GetAll(), lateInput);
    }

    /// <summary>Like <see cref="ReadInputAsync"/>, but leaves the rest of a long input unread.</summary>
    /// <param name="use">How much the command depends on its input, if the caller knows.</param>
    internal async Task<(PipedData Data, Task<int>? LateInput)> OpenInputAsync(
        string command, int maxBytes = PipedInputReader.MaxBytes, InputUse? use = null)
    {
        if (PipedInputReader.StartIfRedirected(Console, maxBytes) is not { } reader)
            return (PipedData.Empty, null);
        var data = await reader.ReadStartAsync(() => use ?? StandardInputAnalyzer.Analyze(command), ReportWait, Api.CancellationToken);
        return data is null ? (PipedData.Empty, reader.FirstRead) : (data, null);

        void ReportWait()
        {
            if (!StdinRules.NamesStdin(command))
                Notify("a call is waiting for standard input; to run it without, add </dev/null");
        }
    }
}
