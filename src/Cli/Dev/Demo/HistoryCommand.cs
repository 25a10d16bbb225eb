using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Dev.Demo;

/// <summary>Implements <c>cavra demo history</c>, which generates or removes sample runs.</summary>
internal static class HistoryCommand
{
    internal static Command Create(CliContext context)
    {
        var days = Number("--days", "Number of days of history", 90, 365);
        var runs = Number("--runs", "Number of runs to generate", 1200, 20_000);
        var seed = Number("--seed", "Random seed; the same seed generates the same runs", 1, int.MaxValue);
        var remove = new Option<bool>("--remove") { Description = "Remove all sample data" };
        var command = new Command("history", "Seed a development instance with sample data")
        {
            days, runs, seed, remove,
        };
        command.SetAction(async (parsed, stop) =>
        {
            using var api = DemoInventory.Connect(ApiTarget.FindData(context))
                ?? throw new CliFailureException($"api_unreachable: No development instance is running. Run {context.CommandName} up first.");
            var printer = new Printer(context, json: false);
            var shop = new MadeUpShop(api);
            if (parsed.GetValue(remove))
            {
                var removed = (await api.DeleteAsync(MadeUpShop.History, stop)).GetProperty("runs").GetInt32();
                await shop.RemoveAsync(stop);
                printer.Line($"cavra: removed {removed} sample runs and the sample hosts, service account, schedule and webhook");
                return ExitCodes.Ok;
            }

            await shop.AddAsync(stop);
            var answer = await api.PostAsync(MadeUpShop.History, json =>
            {
                json.WriteNumber("days", parsed.GetValue(days));
                json.WriteNumber("runs", parsed.GetValue(runs));
                json.WriteNumber("seed", parsed.GetValue(seed));
            }, idempotencyKey: null, stop);
            printer.Line($"cavra: generated {answer.GetProperty("runs").GetInt32()} sample runs over {parsed.GetValue(days)} days (tickets DEMO-*)");
            foreach (var left in answer.Items("left")) printer.Remark($"Skipped {left.GetString()}");
            printer.Line($"No commands were executed. To remove the sample data, run {context.CommandName} demo history --remove");
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Option<int> Number(string name, string description, int usual, int most)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => usual, HelpName = "N" };
        option.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int>() is var value && (value < 1 || value > most)) result.AddError($"{name} must be between 1 and {most}.");
        });
        return option;
    }
}
