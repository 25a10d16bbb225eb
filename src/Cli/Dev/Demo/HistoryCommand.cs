using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Dev.Demo;

/// <summary><c>cavra demo history</c></summary>
internal static class HistoryCommand
{
    internal static Command Create(CliContext context)
    {
        var days = Number("--days", "How far back it reaches.", 90, 365);
        var runs = Number("--runs", "How many runs there are.", 1200, 20_000);
        var seed = Number("--seed", "Another number gives another history.", 1, int.MaxValue);
        var remove = new Option<bool>("--remove") { Description = "Remove everything that this command made up." };
        var command = new Command("history", "Fill a development installation with a made-up past: runs, people, hosts, alerts, schedules.")
        {
            days, runs, seed, remove,
        };
        command.SetAction(async (parsed, stop) =>
        {
            using var api = DemoInventory.Connect(ApiTarget.FindData(context))
                ?? throw new CliFailureException($"api_unreachable: no development installation runs here. Start {context.CommandName} up first.");
            var printer = new Printer(context, json: false);
            var shop = new MadeUpShop(api);
            if (parsed.GetValue(remove))
            {
                var removed = (await api.DeleteAsync(MadeUpShop.History, stop)).GetProperty("runs").GetInt32();
                await shop.RemoveAsync(stop);
                printer.Line($"cavra: removed {removed} made-up runs, and the hosts, account, schedule and hook of the made-up shop");
                return ExitCodes.Ok;
            }

            await shop.AddAsync(stop);
            var answer = await api.PostAsync(MadeUpShop.History, json =>
            {
                json.WriteNumber("days", parsed.GetValue(days));
                json.WriteNumber("runs", parsed.GetValue(runs));
                json.WriteNumber("seed", parsed.GetValue(seed));
            }, idempotencyKey: null, stop);
            printer.Line($"cavra: made up {answer.GetProperty("runs").GetInt32()} runs of {parsed.GetValue(days)} days, with tickets DEMO-...");
            foreach (var left in answer.Items("left")) printer.Remark($"Left out: {left.GetString()}");
            printer.Line($"Nothing of it ever ran. Remove it with {context.CommandName} demo history --remove");
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Option<int> Number(string name, string description, int usual, int most)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => usual, HelpName = "N" };
        option.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int>() is var value && (value < 1 || value > most)) result.AddError($"{name} must be from 1 to {most}.");
        });
        return option;
    }
}
