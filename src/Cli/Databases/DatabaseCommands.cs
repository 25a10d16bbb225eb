using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Implements <c>cavra db</c>, which manages the databases in the inventory (docs/guides/databases.md).</summary>
internal static class DatabaseCommands
{
    internal static readonly ResourceCommandFactory<InventoryDatabase> Resource = new("database", client => client.Databases);

    internal static Command Create(CliContext context) => new("db", "Manage the databases that steps can use")
    {
        new DatabaseAddCommand().BuildCommand(context),
        DatabaseEditCommand.Create(context),
        Resource.CreateListCommand(
            context,
            "List databases",
            $"no databases; add one with: {CliExecutable.Name} db add NAME --url URL --env dev",
            new("DATABASE", database => database.Name),
            new("ENVIRONMENT", database => database.Environment),
            new("URL", database => database.Url),
            new("GROUPS", database => database.Groups.ToText()),
            new("LABELS", database => TargetFormatter.FormatLabels(database.Labels))),
        Resource.CreateShowCommand(context, "Show a database's connection settings, who can query it and its latest changes", PrintWithChangesAsync),
        CreateCheckCommand(context),
        DatabaseGrantsCommand.Create(context),
        Resource.CreateCheckedRemoveCommand(
            context, "Remove a database from the inventory, with the passwords that `cavra db add` stored", DatabasePasswords.DeleteUnusedAsync),
    };

    internal static void PrintDatabase(ApiCommandContext call, InventoryDatabase database) => call.Printer.PrintFields(
    [
        ("database", database.Name),
        ("environment", database.Environment),
        ("url", database.Url),
        ("CA", database.CertificateAuthority.Length > 0 ? "stored with the database" : ""),
        .. TargetFormatter.ListDetails(DatabaseFieldDefinitions.Schema.Fields, database),
        ("changes", database.WriteCredential.Length > 0 ? "" : "not possible without a write credential"),
        ("labels", TargetFormatter.FormatLabels(database.Labels)),
        ("updated", TargetFormatter.FormatUpdate(database.UpdatedAt, database.UpdatedBy, database.Version)),
    ]);

    private static Task PrintWithChangesAsync(ApiCommandContext call, InventoryDatabase database)
    {
        PrintDatabase(call, database);
        return TargetChangesPrinter.PrintAsync(call, new() { Database = database.Name }, $"--database {database.Name}");
    }

    private static Command CreateCheckCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        var ticket = new Option<string?>("--ticket", "-t") { Description = "Ticket ID for the test run (default: DB-CHECK)", HelpName = "ID" };
        var command = new Command("check", "Log in as a database's users from a worker, and warn if the read user can write") { name, ticket };
        return command.WithApiHandler(context, "operator", async call =>
        {
            var request = new DatabaseCheck { TicketId = call.GetValue(ticket) };
            var session = await call.Client.Databases[call.GetValue(name)].Check.PostAsync(request, call.CancellationToken);
            return await DoCommand.WatchCommandAsync(call, session, null);
        });
    }
}
