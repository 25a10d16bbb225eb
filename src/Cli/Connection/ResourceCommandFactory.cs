using System.CommandLine;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Creates the standard <c>list</c>, <c>show</c> and <c>remove</c> commands for a kind of named resource.</summary>
/// <param name="Noun">The singular name of the resource kind, such as <c>host</c>.</param>
/// <param name="SelectCollection">Returns the collection whose items can be read and deleted by name.</param>
internal sealed record ResourceCommandFactory<T>(string Noun, Func<CavraClient, IApiCollection<T>> SelectCollection)
    where T : ApiModel, IApiModel<T>
{
    internal Argument<string> CreateNameArgument() => new(Noun.ToUpperInvariant()) { Description = $"Name of the {Noun}" };

    internal string GetResourcePath(ApiCommandContext call, string name) => $"{SelectCollection(call.Client).Path}/{Uri.EscapeDataString(name)}";

    internal Command CreateListCommand(CliContext context, string description, string emptyMessage, params TableColumn<T>[] columns) =>
        new Command("list", description).WithApiHandler(context, "viewer", async call =>
            call.Printer.PrintPage(await SelectCollection(call.Client).GetAllItemsAsync(call.CancellationToken), emptyMessage, columns));

    internal Command CreateShowCommand(CliContext context, string description, Action<ApiCommandContext, T> print) =>
        CreateShowCommand(context, description, (call, resource) =>
    {
        print(call, resource);
        return Task.CompletedTask;
    });

    /// <summary>Creates a <c>show</c> command with an asynchronous print callback, which can make further API requests.</summary>
    internal Command CreateShowCommand(CliContext context, string description, Func<ApiCommandContext, T, Task> print)
    {
        var name = CreateNameArgument();
        return new Command("show", description) { name }.WithApiHandler(context, "viewer", async call =>
        {
            var resource = await call.Api.SendAsync<T>(new(HttpMethod.Get, GetResourcePath(call, call.GetValue(name))), call.CancellationToken);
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
            var path = GetResourcePath(call, call.GetValue(name));
            var resource = await call.Api.SendAsync<ApiValue>(new(HttpMethod.Delete, path), call.CancellationToken);
            return call.Printer.PrintResponse(resource, $"{resource["name"]} removed");
        });
    }

    /// <summary>Creates an admin's <c>remove</c> command, which first names what depends on the resource.</summary>
    /// <param name="cleanUp">Deletes what the kind's <c>add</c> command stored for the removed resource.</param>
    /// <param name="relation">The words before each kind of dependent.</param>
    internal Command CreateCheckedRemoveCommand(
        CliContext context, string description, Func<ApiCommandContext, T, Task>? cleanUp = null, string relation = "used by")
    {
        var name = CreateNameArgument();
        var dependents = new DependentReporter(relation);
        return new Command("remove", description) { name, dependents.YesOption }.WithApiHandler(context, "admin", async call =>
        {
            var path = GetResourcePath(call, call.GetValue(name));
            await dependents.ConfirmAsync(call, call.GetValue(name), path + "/removal");
            var resource = await call.Api.SendAsync<T>(new(HttpMethod.Delete, path), call.CancellationToken);
            var exitCode = call.Printer.PrintResponse(resource, $"{call.GetValue(name)} removed");
            if (cleanUp is not null) await cleanUp(call, resource);
            return exitCode;
        });
    }
}
