using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Operations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Lets restored tokens and accounts work again. It writes to the database itself, because nobody may be able to log in.</summary>
internal sealed class RestoreConfirmer(CliContext context, BackupLocations locations)
{
    private const string Subjects = "built-in accounts, service account tokens and webhooks";

    private readonly CliOutputPrinter _printer = new(context, isJson: false);

    /// <summary>Returns the failed check for <c>cavra doctor</c>, or null if no restore waits.</summary>
    internal static async Task<DiagnosticCheck?> CheckAsync(DatabaseClient client) =>
        await FindHoldAsync(await RestoredDatabase.OpenAsync(client)) is null
            ? null
            : new("restore", DiagnosticStatus.Failed, RestoreNames.HoldProblem, RestoreNames.ConfirmCommand);

    /// <summary>Ends a restore that has printed its review. Without a terminal, only <paramref name="isConfirmed"/> confirms it.</summary>
    internal Task ConcludeAsync(bool isConfirmed) => UseDatabaseAsync(async database =>
    {
        if (await FindHoldAsync(database) is not { } id) return;
        if (isConfirmed || (TerminalPrompt.IsAvailable(context) && await AskAsync())) await ConfirmAsync(database, id);
        else PrintReminder();
    });

    /// <summary>Shows the review of an earlier restore, and confirms it. At a terminal, it asks first.</summary>
    internal async Task<int> ReviewAndConfirmAsync()
    {
        var isDeclined = false;
        await UseDatabaseAsync(async database =>
        {
            if (await FindHoldAsync(database) is not { } id)
            {
                _printer.PrintLine("No restore waits for a confirmation.");
                return;
            }

            var recorded = await database.ListAsync($"SELECT detail FROM ({RestoreNames.SelectHoldSql}) hold");
            foreach (var line in recorded.Concat(await RestoreReviewReader.ReadLinesAsync(database))) _printer.PrintLine(line);
            isDeclined = TerminalPrompt.IsAvailable(context) && !await AskAsync();
            if (isDeclined) PrintReminder();
            else await ConfirmAsync(database, id);
        });
        return isDeclined ? ExitCodes.Failed : ExitCodes.Ok;
    }

    private static async Task<string?> FindHoldAsync(RestoredDatabase database) =>
        (await database.ListAsync($"SELECT object FROM ({RestoreNames.SelectHoldSql}) hold")).FirstOrDefault();

    // The restore is complete, so the end of the input is only a no.
    private async Task<bool> AskAsync()
    {
        try
        {
            return await TerminalPrompt.ConfirmAsync(context, $"Let these {Subjects} work again?", context.CancellationToken);
        }
        catch (CliFailureException)
        {
            return false;
        }
    }

    private async Task ConfirmAsync(RestoredDatabase database, string id)
    {
        var summary = $"{RestoreFacts.GetUser(context)} confirmed the restored {Subjects}.";
        await database.QueryAsync(RestoreFinisher.BuildAuditSql(RestoreNames.ConfirmedAction, id, summary));
        _printer.PrintLine($"Confirmed. The {Subjects} work again.");
    }

    private void PrintReminder()
    {
        var command = locations.IsPackaged ? RestoreNames.ConfirmCommand : $"{context.CommandName} restore --confirm";
        if (locations is { IsPackaged: false, SettingsDirectory: { } settings }) command += $" --settings {ShellQuoting.Quote(settings)}";
        _printer.PrintLine($"The {Subjects} are refused until you run: {command}");
    }

    private async Task UseDatabaseAsync(Func<RestoredDatabase, Task> use)
    {
        var runner = AdminPrograms.CreateRunner(context.CancellationToken);
        await using var embedded = locations.Database is null ? await EmbeddedDatabase.OpenAsync(runner, locations.FindEmbeddedHome()!) : null;
        await use(await RestoredDatabase.OpenAsync(embedded?.Client ?? DatabaseClient.FromConnectionString(runner, locations.Database!)));
    }
}
