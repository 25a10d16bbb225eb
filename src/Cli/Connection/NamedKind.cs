using System.CommandLine;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Creates the standard <c>list</c>, <c>show</c> and <c>remove</c> commands for a kind of named resource.</summary>
/// <param name="Root">The API path of the collection, such as <c>/api/v1/hosts</c>.</param>
/// <param name="Word">The singular name of the resource kind, such as <c>host</c>.</param>
internal sealed record NamedKind(string Root, string Word)
{
    internal Argument<string> Name() => new(Word.ToUpperInvariant()) { Description = $"Name of the {Word}" };

    internal string Path(string name) => $"{Root}/{Uri.EscapeDataString(name)}";

    internal Command List(CliContext context, string description, string whenEmpty, params Column[] columns) =>
        new Command("list", description).Acting(
            context, "viewer", async call => call.Printer.Page(await WholeList.Read(call, Root + "?limit=200"), whenEmpty, columns));

    internal Command Show(CliContext context, string description, Action<ApiCall, JsonElement> print) => Show(context, description, (call, thing) =>
    {
        print(call, thing);
        return Task.CompletedTask;
    });

    /// <summary>Creates a <c>show</c> command with an asynchronous print callback, which can make further API requests.</summary>
    internal Command Show(CliContext context, string description, Func<ApiCall, JsonElement, Task> print)
    {
        var name = Name();
        return new Command("show", description) { name }.Acting(context, "viewer", async call =>
        {
            var thing = await call.Api.GetAsync(Path(call.Value(name)), call.Stop);
            if (call.Printer.WroteJson(thing)) return ExitCodes.Ok;
            await print(call, thing);
            return ExitCodes.Ok;
        });
    }

    internal Command Remove(CliContext context, string identity, string description)
    {
        var name = Name();
        return new Command("remove", description) { name }.Acting(context, identity, async call =>
        {
            var thing = await call.Api.DeleteAsync(Path(call.Value(name)), call.Stop);
            return call.Printer.Answer(thing, $"{thing.Text("name")} removed");
        });
    }
}
