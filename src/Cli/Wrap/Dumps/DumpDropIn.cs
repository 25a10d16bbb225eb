using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Sql.Connections;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases.Dumps;

namespace Cavra.Actors.Cli.Wrap.Dumps;

/// <summary>
/// Translates a call of <c>pg_dump</c> or <c>mysqldump</c>. Its connection options only select the database. A failed dump stops its
/// script, whose pipeline would otherwise replace a backup with an empty one.
/// </summary>
internal static class DumpDropIn
{
    internal static DropIn ForPostgres(string program) =>
        new(program, (context, words) => TranslatePostgresAsync(context, program, words)) { IsOffline = IsOffline, StopsScriptOnFailure = true };

    internal static DropIn ForMySql(string program) =>
        new(program, (context, words) => TranslateMySqlAsync(context, program, words)) { IsOffline = IsOffline, StopsScriptOnFailure = true };

    private static bool IsOffline(string[] words) => words is ["--version" or "-V" or "--help" or "-?"];

    private static async Task<WrappedCall> TranslatePostgresAsync(CallContext context, string program, string[] words)
    {
        var arguments = Parse(program, PostgresConnectionOptions.Table, words);
        var address = new PostgresConnectionOptions(context.Console, arguments).ToAddress();
        var database = await DatabaseSelector.SelectAsync(context, address, program, words);
        if (arguments.Operands.Count > (arguments.Has("dbname") ? 0 : 1))
            throw new ProgramFailureException("too many command-line arguments");

        var connection = new ClientSyntax(PostgresConnectionOptions.Table);
        return CreateCall(context, database, [program, .. arguments.Options.Where(option => !connection.IsKnown(option.Name)).Select(ToArgument)]);
    }

    private static async Task<WrappedCall> TranslateMySqlAsync(CallContext context, string program, string[] words)
    {
        var typed = Parse(program, MySqlConnectionOptions.Table, words);
        var arguments = MySqlConnectionOptions.AddOptionFiles(context.Console, typed, "mysqldump", "mariadb-dump");
        var address = MySqlConnectionOptions.ToAddress(context.Console, arguments, arguments.Operands.FirstOrDefault());
        var database = await DatabaseSelector.SelectAsync(context, address, program, words);

        // The limit for a packet is also the limit for a row.
        var connection = new ClientSyntax(MySqlConnectionOptions.Table);
        var options = arguments.Options.Where(option => !connection.IsKnown(option.Name) || option.Name == "max-allowed-packet");
        return CreateCall(context, database, [program, .. options.Select(ToArgument), .. arguments.Operands]);
    }

    private static ClientArguments Parse(string program, string connectionTable, string[] words) =>
        new ClientSyntax($"{connectionTable} {DumpCommand.FindRules(program)!.OptionTable}").Parse(words);

    private static string ToArgument(ClientOption option) => option.Value is null ? option.Title : $"{option.Title}={option.Value}";

    private static WrappedCall CreateCall(CallContext context, InventoryDatabase database, string[] words)
    {
        var dump = DumpCommand.Parse(words, out var problem) ?? throw new CliFailureException($"nothing was sent. {problem}");
        var download = new DumpDownload(dump, context.Console) { NewFileMode = LocalDestination.UsualMode };
        var request = download.AddTo(new() { Diff = true }, database.Name);
        var fingerprint = WrappedCall.ComputeFingerprint(context.Settings.Id, ["dump", database.Name, download.Command]);
        return new(context.SelectTicket(database.Environment), fingerprint, () => Task.FromResult(request))
        {
            Effect = CallEffect.Download,
            FinishAsync = run => download.FetchAsync(context.Api, run),
        };
    }
}
