using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Cli.Databases;

/// <summary>psql's <c>\copy ... TO FILE</c>, which becomes a download of <c>COPY ... TO STDOUT</c>.</summary>
/// <param name="Sql">The settings before the command, and the statement that psql would send.</param>
internal sealed partial record SqlExportCommand(string Sql, string File)
{
    /// <summary>Returns null if the text has no <c>\copy</c>.</summary>
    /// <exception cref="CliFailureException">The command does not write a file.</exception>
    internal static SqlExportCommand? Parse(string text)
    {
        if (!text.Contains(@"\copy", StringComparison.OrdinalIgnoreCase))
            return null;

        var terms = new SqlTerms(text, SqlEngines.Default);
        var position = terms.Words.TakeWhile(word => !CommandRegex().IsMatch(word)).Count();
        if (position == terms.Words.Length)
            return null;

        var command = terms.GetTextFrom(position);
        var settings = text[..^command.Length];
        var export = SqlExport.Split(command[@"\copy".Length..]) ?? throw CreateUsageError(@"Cavra does not understand this \copy.");
        var match = DestinationRegex().Match(export.Rest);
        var file = match.Groups["bare"].Success ? match.Groups["bare"].Value : match.Groups["quoted"].Value.Replace("''", "'", StringComparison.Ordinal);
        if (file.Length == 0 || match.Groups["bare"].Value.ToLowerInvariant() is "stdout" or "pstdout" or "program")
            throw CreateUsageError(@"\copy writes only to a file. To print rows, use --csv.");

        if (SqlScript.SplitText($"COPY {export.Source} TO STDOUT {export.Rest[match.Length..]}", SqlEngines.Default) is not [var statement]
            || SqlExport.Parse(statement) is null || (position > 0 && terms.Words[position - 1] != ";"))
            throw CreateUsageError(@"send one \copy at a time, after at most some SET statements.");
        return new(settings + statement, file);
    }

    /// <summary>Asks for the approval, and saves the rows. Returns the exit code.</summary>
    /// <param name="start">Sends the request with the given <c>download</c> field.</param>
    internal async Task<int> RunAsync(ApiCommandContext call, Func<ApiValue, Task<SessionView>> start, bool shouldDetach = false)
    {
        var path = ExpandHome(call.Context, File);
        var destination = new LocalDestination(Path.Combine(call.Context.CurrentDirectory, path), "");
        var run = await start(ApiValue.FromProperties([new("path", Sessions.FileCopy.OutputPath)]));
        if (shouldDetach)
            return await ReportDetachedAsync(call, run, path);

        var exitCode = await SqlRunWatcher.WatchAsync(call, run);
        return exitCode == ExitCodes.Ok ? await new FileDownloader(call).FetchAsync(run.SessionId, destination.FullPath) : exitCode;
    }

    internal static string ExpandHome(CliContext console, string path) =>
        path.StartsWith("~/", StringComparison.Ordinal) && console.GetVariable("HOME") is { } home ? home + path[1..] : path;

    internal static async Task<int> ReportDetachedAsync(ApiCommandContext call, SessionView run, string path)
    {
        var exitCode = await SubmittedRequestPrinter.PrintAsync(call, run);
        call.Printer.PrintStatus($"to save the rows after the run: {CliExecutable.Name} cp --run {run.SessionId} {Wire.ShellQuoting.Quote(path)}");
        return exitCode;
    }

    private static CliFailureException CreateUsageError(string problem) => new($"{problem} {SqlExport.Usage}", ExitCodes.Usage);

    [GeneratedRegex(@"\A\\copy\b", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex CommandRegex();

    [GeneratedRegex(@"\A\s*('(?<quoted>([^']|'')*)'|(?<bare>[^\s;']+))", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking, Timeout.Infinite)]
    private static partial Regex DestinationRegex();
}
