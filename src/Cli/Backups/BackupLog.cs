using Cavra.Actors.Installation.Diagnostics;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Keeps the time of the last backup in the database, where every server of a cluster can read it.</summary>
internal static class BackupLog
{
    internal const string Column = "installation.last_backup_at";

    private const string CheckName = "backup";
    private const int MaxAgeDays = 7;

    internal static string BuildSql(DateTimeOffset time) =>
        FormattableString.Invariant($"UPDATE installation SET last_backup_at = to_timestamp({time.ToUnixTimeSeconds()})");

    /// <summary>Returns false if the database is read-only, as a standby is.</summary>
    internal static async Task<bool> TryRecordAsync(DatabaseClient client, DateTimeOffset time)
    {
        try
        {
            var database = await RestoredDatabase.OpenAsync(client);
            if (database.Has(Column)) await database.QueryAsync(BuildSql(time));
            return true;
        }
        catch (CliFailureException)
        {
            return false;
        }
    }

    internal static async Task<DiagnosticCheck> CheckAgeAsync(DatabaseClient client)
    {
        var database = await RestoredDatabase.OpenAsync(client);
        var text = database.Has(Column) ? await database.QueryAsync("SELECT extract(day FROM now() - last_backup_at) FROM installation") : "";
        const string Fix = "sudo cavra backup /var/backups/cavra-$(date +%F)  # regularly, and copy it to another machine";
        if (!int.TryParse(text, CultureInfo.InvariantCulture, out var days))
            return new(CheckName, DiagnosticStatus.Warning, "no `cavra backup` is on record", Fix);
        var age = days switch
        {
            0 => "the last one is less than a day old",
            1 => "the last one is 1 day old",
            _ => $"the last one is {text} days old",
        };
        return days < MaxAgeDays ? DiagnosticCheck.ForSuccess(CheckName, age) : new(CheckName, DiagnosticStatus.Warning, age, Fix);
    }
}
