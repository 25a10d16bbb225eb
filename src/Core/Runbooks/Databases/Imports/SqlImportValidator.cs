using Cavra.Actors.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases.Imports;

/// <summary>Checks that a step's SQL and its upload belong together.</summary>
internal static class SqlImportValidator
{
    public static string? FindProblem(PlannedStep step, PlannedDatabase database)
    {
        if (step.Rollback is { Automatic: false } rollback && ListImports(rollback.Command, database).Count > 0)
            return "A rollback cannot import a file.";

        // A preview reads the upload of the step that it serves.
        var hasUpload = step.Copy is { IsImport: true };
        var imports = ListImports(step.Command, database);
        if (step.IsDryRun || (imports.Count == 0 && !hasUpload))
            return null;
        if (imports is [var only] && hasUpload)
            return database.GetEngine().Scripts.ValidateImport(only.Format);
        return @"An import needs one \copy ... FROM with its file, which `cavra sql` sends.";
    }

    private static List<SqlImport> ListImports(StepCommand command, PlannedDatabase database) =>
        command.Argv[0].Contains(SqlImport.Marker, StringComparison.Ordinal)
            ? [.. SqlScript.Parse(command, database.GetEngine(), out _).Select(statement => statement.Import).OfType<SqlImport>()]
            : [];
}
