using System.Security.Cryptography;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Cli.Wrap.Sql;

/// <summary>Turns a client's script into one ordinary SQL request.</summary>
internal sealed class SqlCall(CallContext context, InventoryDatabase database, ClientScript script)
{
    /// <summary>The same as for a wrapped read on a host.</summary>
    private const string ReadTimeout = "5m";

    private readonly SqlEngine _engine = script.Engine;

    /// <summary>Runs <c>cavra shell</c> in place of the client's own prompt, and ends the process with it.</summary>
    internal static async Task RunPromptAsync(CallContext context, InventoryDatabase database)
    {
        string[] arguments = ["shell", $"db:{database.Name}", "--ticket", context.SelectTicket(database.Environment)];
        Environment.Exit(await CliApplication.RunAsync(arguments, context.Console));
    }

    /// <param name="unreachableExitCode">The client's exit code if it cannot connect.</param>
    internal async Task<WrappedCall> CreateAsync(int unreachableExitCode)
    {
        // Scripts wait for a database with a call such as `psql -c '\q'`.
        if (!script.SentEntries.Any())
            script.Entries.Insert(0, new("SELECT 1", _ => { }) { PrintError = _ => unreachableExitCode });
        var statements = script.SentEntries.Select(entry => entry.Sql!).ToList();
        var text = SqlScript.JoinStatements(statements, _engine);
        var isExport = CheckExport();
        var openImport = FindImport();
        var hasFile = isExport || openImport is not null;
        var steps = hasFile || statements.Count == 1 ? [text] : _engine.Prompt.SplitIntoSteps(text);
        var isQuery = !hasFile && SqlInputReader.IsQuery(text, _engine);
        var request = new CommandOfHandRequest
        {
            Database = database.Name,
            Command = steps[0],
            Then = steps.Count > 1 ? [.. steps.Skip(1).Select(CreateFollowUp)] : null,
            Timeout = isQuery ? ReadTimeout : null,
            Diff = true,
            Wrapped = true,
            Private = script.IsPrivate ? true : null,
        };
        if (isExport)
            request.Set("download", ApiValue.FromProperties([new("path", Sessions.FileCopy.OutputPath)]));

        var fingerprint = WrappedCall.ComputeFingerprint(context.Settings.Id, ["sql", database.Name, text]);
        var effect = isQuery ? CallEffect.Unknown : CallEffect.Change;
        var call = new WrappedCall(context.SelectTicket(database.Environment), fingerprint, () => Task.FromResult(request))
        {
            Effect = isExport ? CallEffect.Download : effect,
            CompleteChange = isQuery ? change => AllowFunctionsToWrite(change, statements) : null,
            Result = new SqlCallResult(context, script, CountRepeatedSettings(steps, statements.Count), unreachableExitCode),
        };
        return openImport is null ? call : await AddImportAsync(call, request, await openImport());
    }

    private Func<Task<ImportRows>>? FindImport()
    {
        var imports = script.SentEntries.Where(entry => entry.OpenImportAsync is not null).ToList();
        if (imports.Count > 1)
            throw ClientScript.Refuse("a second import", @"Send each \copy in a separate call.");
        return imports.FirstOrDefault()?.OpenImportAsync;
    }

    private async Task<WrappedCall> AddImportAsync(WrappedCall call, CommandOfHandRequest request, ImportRows rows)
    {
        rows.Content.Position = 0;
        var hash = await SHA256.HashDataAsync(rows.Content, context.Api.CancellationToken);
        PreparedUpload? upload = null;
        return call with
        {
            Fingerprint = WrappedCall.ComputeFingerprint(context.Settings.Id, [call.Fingerprint], hash),
            PrepareAsync = UploadAsync,
            FinishAsync = _ => upload?.ReleaseAsync(context.Api) ?? Task.CompletedTask,
        };

        async Task<CommandOfHandRequest> UploadAsync()
        {
            await using (rows)
                upload = await SqlImportCommand.UploadAsync(context.Api, rows, request, new(call.Ticket, null));
            return request;
        }
    }

    private CommandOfHandRequestThenItem CreateFollowUp(string sql) => new() { Database = database.Name, Command = sql };

    /// <summary>Each further step repeats the settings at the script's start.</summary>
    private int CountRepeatedSettings(IReadOnlyList<string> steps, int statementCount) =>
        steps.Count == 1 ? 0 : (steps.Sum(step => SqlScript.SplitText(step, _engine).Length) - statementCount) / (steps.Count - 1);

    private bool CheckExport()
    {
        if (!script.SentEntries.Any(entry => entry.Export is not null))
            return false;
        if (!script.SentEntries.SkipLast(1).All(entry => SqlScript.IsSetting(new(entry.Sql!, []), _engine)))
            throw ClientScript.Refuse("an export among other statements", @"Send each \copy in a separate call, after at most some SET statements.");
        return true;
    }

    /// <summary>A script calls a function such as <c>SELECT archive_orders()</c> for its effect, which the read user cannot have.</summary>
    private void AllowFunctionsToWrite(CommandRequest change, List<string> statements)
    {
        if (database.WriteCredential.Length == 0 || !statements.Exists(OnlyCallsUnknownFunction))
            return;
        change.NoRollback = "Cavra cannot tell what the function changes";
        change.Timeout = null;
    }

    private bool OnlyCallsUnknownFunction(string statement)
    {
        var words = new SqlTerms(statement, _engine).Words;
        if (words is not ["select", _, "(", ..] || SqlScript.IsProvenRead(statement, _engine))
            return false;
        var beforeFrom = words.TakeWhile(word => word != "from").ToList();
        var isFromNested = beforeFrom.Count(word => word == "(") > beforeFrom.Count(word => word == ")");
        return beforeFrom.Count == words.Length || isFromNested;
    }
}
