using System.CommandLine;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Creates the standard <c>list</c>, <c>show</c> and <c>remove</c> commands for a kind of named resource.</summary>
/// <param name="CollectionPath">The API path of the collection, such as <c>/api/v1/hosts</c>.</param>
/// <param name="Noun">The singular name of the resource kind, such as <c>host</c>.</param>
internal sealed record ResourceCommandFactory(string CollectionPath, string Noun)
{
    internal Argument<string> CreateNameArgument() => new(Noun.ToUpperInvariant()) { Description = $"Name of the {Noun}" };

    internal string GetResourcePath(string name) => $"{CollectionPath}/{Uri.EscapeDataString(name)}";

    internal Command CreateListCommand(CliContext context, string description, string emptyMessage, params JsonTableColumn[] columns) =>
        new Command("list", description).WithApiHandler(
            context, "viewer", async call =>
                call.Printer.PrintPage(await PagedListReader.ReadAllPagesAsync(call, CollectionPath + "?limit=200"), emptyMessage, columns));

    internal Command CreateShowCommand(CliContext context, string description, Action<ApiCommandContext, JsonElement> print) =>
        CreateShowCommand(context, description, (call, resource) =>
    {
        print(call, resource);
        return Task.CompletedTask;
    });

    /// <summary>Creates a <c>show</c> command with an asynchronous print callback, which can make further API requests.</summary>
    internal Command CreateShowCommand(CliContext context, string description, Func<ApiCommandContext, JsonElement, Task> print)
    {
        var name = CreateNameArgument();
        return new Command("show", description) { name }.WithApiHandler(context, "viewer", async call =>
        {
            var resource = await call.Api.GetAsync(GetResourcePath(call.GetValue(name)), call.CancellationToken);
            if (call.Printer.TryPrintJson(resource)) return ExitCodes.Ok;
            await print(call, resource);
            return ExitCodes.Ok;
        });
    }

    internal Command CreateRemoveCommand(CliContext context, string identity, string description)
    {
        var name = CreateNameArgument();
        return new Command("remove", description) { name }.WithApiHandler(context, identity, async call =>
        {
            var resource = await call.Api.DeleteAsync(GetResourcePath(call.GetValue(name)), call.CancellationToken);
            return call.Printer.PrintResponse(resource, $"{resource.GetText("name")} removed");
        });
    }
}
