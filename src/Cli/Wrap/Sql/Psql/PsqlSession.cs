using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;

namespace Cavra.Actors.Cli.Wrap.Sql.Psql;

/// <summary>Where a statement was read, which decides how psql reports its error.</summary>
/// <param name="Prefix">The start of each message, such as <c>psql:fix.sql:3: </c>.</param>
internal sealed record PsqlPlace(string Prefix, int ExitCode)
{
    internal static readonly PsqlPlace Command = new("", ExitCode: 1);

    /// <summary>The directory of the script, for <c>\ir</c>.</summary>
    internal string Directory { get; init; } = "";

    /// <summary>Takes the rows that follow a <c>COPY ... FROM STDIN</c> in the script. Null for <c>-c</c>.</summary>
    internal Func<string>? TakeRows { get; init; }
}

/// <summary>The state of psql while it reads its input. Nothing is sent or printed until all of that has been read.</summary>
internal sealed class PsqlSession(CallContext context)
{
    private bool _isRedirected;

    internal ClientScript Script { get; } = new(context, PostgresEngine.Instance);

    internal PsqlVariables Variables { get; } = new();

    internal PsqlFormat Format { get; set; } = new();

    /// <summary>The number of statements that apply settings of the connection.</summary>
    internal int SettingCount { get; private set; }

    /// <summary>Adds text that psql prints unless it is quiet.</summary>
    internal void AddMessage(string? line)
    {
        if (line is not null && !Variables.IsOn("QUIET"))
            Script.AddAction(() => Script.Output.Write(line + "\n"));
    }

    /// <summary>Adds text that psql prints if <c>ECHO</c> has this value.</summary>
    internal void AddEcho(string mode, string text)
    {
        if (Variables.Find("ECHO") == mode)
            Script.AddAction(() => Script.Output.Write(text + "\n"));
    }

    /// <summary>Adds a setting of the connection, which prints nothing.</summary>
    internal void AddSetting(string sql)
    {
        Script.Add(CreateEntry(sql, new("", PsqlDropIn.ConnectionExitCode)) with { Print = _ => { } });
        SettingCount++;
    }

    internal void AddSql(string text, PsqlPlace place)
    {
        Script.HasAutocommit = Variables.Find("AUTOCOMMIT") is null || Variables.IsOn("AUTOCOMMIT");
        foreach (var statement in SqlScript.SplitText(text, Script.Engine))
        {
            if (SqlExport.Parse(statement) is not null)
                AddExport(statement, file: null, place);
            else if (SqlImportCommand.Parse(statement) is { } import)
                AddImport(import, place);
            else
                Script.Add(CreateEntry(statement, place));
        }
    }

    /// <param name="line">A whole <c>\copy</c> command.</param>
    internal void AddCopy(string line, PsqlPlace place)
    {
        var statement = "COPY" + line[@"\copy".Length..].TrimEnd().TrimEnd(';');
        if (SqlExport.Parse(statement) is not null)
            AddExport(statement, file: null, place);
        else if (SqlImportCommand.Parse(line) is { } import)
            AddImport(import, place);
        else if (SqlExportCommand.Parse(line) is { } export)
            AddExport(export.Sql, new(ResolvePath(export.File), ""), place);
        else
            throw ClientScript.Refuse(@"this form of \copy", SqlExport.Usage);
    }

    /// <summary>Sends later results to a file, or to standard output again. The file is checked now, so that no approval is spent.</summary>
    internal void Redirect(string? file)
    {
        if (file is ['|', ..])
            throw ClientScript.Refuse("output to a command", "Use a pipe of the shell.");
        var path = file is null ? null : ResolvePath(file);
        try
        {
            if (path is not null)
                File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite).Dispose();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new ProgramFailureException($"error: {error.Message}");
        }

        _isRedirected = path is not null;
        Script.AddAction(() => Script.Output.RedirectResults(path));
    }

    internal string ExpandHome(string path) => SqlExportCommand.ExpandHome(context.Console, path);

    private string ResolvePath(string path) => Path.Combine(context.Console.CurrentDirectory, ExpandHome(path));

    private void AddExport(string statement, LocalDestination? file, PsqlPlace place)
    {
        if (file is null && _isRedirected)
            throw ClientScript.Refuse("an export to redirected output", @"Use \copy ... TO 'FILE'.");
        Script.Add(CreateEntry(statement, place) with { Export = new(context, SqlExport.Parse(statement)!, file) });
    }

    private void AddImport(SqlImportCommand import, PsqlPlace place)
    {
        if (import.File is { } name && !Path.Exists(ResolvePath(name)))
            throw new ProgramFailureException($"error: {name}: No such file or directory");
        var rows = import.ReadsScriptInput ? place.TakeRows?.Invoke() : null;
        Script.Add(CreateEntry(import.Sql, place) with { OpenImportAsync = OpenAsync });

        async Task<ImportRows> OpenAsync()
        {
            if (rows is null && import.File is null && Script.HasReadStandardInput)
                throw ClientScript.Refuse("standard input for both the script and its rows", @"Use \copy ... FROM 'FILE'.");
            if (rows is null)
                return await import.OpenAsync(context.Api, context.Console);
            var file = PrivateFile.CreateTemporary(Path.GetTempPath());
            await file.WriteAsync(Encoding.UTF8.GetBytes(rows), context.Api.CancellationToken);
            return new(file, ImportRows.InputName);
        }
    }

    private ScriptEntry CreateEntry(string statement, PsqlPlace place)
    {
        var format = Format;
        var isQuiet = Variables.IsOn("QUIET");
        var isTerse = Variables.Find("VERBOSITY") == "terse";
        return new(statement, Print) { PrintError = PrintError };

        void Print(StatementResult result)
        {
            PrintMessages(result, place, isTerse);
            foreach (var table in result.Tables)
                Script.Output.WriteResult(PsqlTableFormatter.Format(table, format));
            if (!isQuiet && PsqlCommandTag.Find(statement, result) is { } tag)
                Script.Output.WriteResult(tag + "\n");
        }

        int PrintError(StatementResult result)
        {
            PrintMessages(result, place, isTerse);
            return place.ExitCode;
        }
    }

    private void PrintMessages(StatementResult result, PsqlPlace place, bool isTerse)
    {
        foreach (var message in result.Messages)
        {
            var isDetail = message.Split(' ')[0] is "" or "LINE" or "DETAIL:" or "HINT:" or "QUERY:" or "CONTEXT:";
            if (!isDetail)
                Script.Output.WriteError($"{place.Prefix}{message}\n");
            else if (!isTerse)
                Script.Output.WriteError(message + "\n");
        }
    }
}
