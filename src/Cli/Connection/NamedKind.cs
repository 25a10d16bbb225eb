using System.CommandLine;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Things that a tenant keeps under a name, with the commands that each kind has.</summary>
/// <param name="Root">Their list in the API: <c>/api/v1/hosts</c>.</param>
/// <param name="Word">What one of them is called: <c>host</c>.</param>
internal sealed record NamedKind(string Root, string Word)
{
    internal Argument<string> Name() => new(Word.ToUpperInvariant()) { Description = $"Name of the {Word}" };

    internal string Path(string name) => $"{Root}/{Uri.EscapeDataString(name)}";

    /// <summary><c>list</c></summary>
    internal Command List(CliContext context, string description, string whenEmpty, params Column[] columns) =>
        new Command("list", description).Acting(
            context, "viewer", async call => call.Printer.Page(await WholeList.Read(call, Root + "?limit=200"), whenEmpty, columns));

    /// <summary><c>show</c></summary>
    internal Command Show(CliContext context, string description, Action<ApiCall, JsonElement> print) => Show(context, description, (call, thing) =>
    {
        print(call, thing);
        return Task.CompletedTask;
    });

    /// <summary><c>show</c>, with what else has to be asked for.</summary>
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

    /// <summary><c>remove</c></summary>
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
