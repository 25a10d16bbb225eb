using System.CommandLine;

namespace Cavra.Actors.Cli.Investigations.Guided;

/// <summary>The options of <c>cavra investigate</c> for guided mode.</summary>
internal sealed class GuidedOptions
{
    internal Option<bool> Guided { get; } = new("--guided")
    {
        Description = "Walk through the investigation's document and run, edit or skip each command block. To resume later, use this option again.",
    };

    internal Option<string[]> Hosts { get; } = new("--hosts")
    {
        Description = "With --guided, the hosts to run the command blocks on, as a host name or a label selector such as role=web (repeatable). "
            + "Without a target, a terminal asks for one, and piped answers use the worker's sandbox.",
        HelpName = "HOSTS",
    };

    internal Option<string[]> Values { get; } = new("--set")
    {
        Description = "With --guided, set the value of a placeholder in the document's commands instead of being prompted for it (repeatable)",
        HelpName = "NAME=VALUE",
    };

    internal Option<int?> Block { get; } = new("--block") { Description = "With --guided, the number of the command block to start from", HelpName = "NUMBER" };

    internal void AddTo(Command command)
    {
        Option[] dependent = [Hosts, Values, Block];
        foreach (var option in dependent.Prepend(Guided)) command.Add(option);
        command.Validators.Add(result =>
        {
            if (!result.GetValue(Guided) && Array.Find(dependent, o => result.GetResult(o) is not null) is { } option)
                result.AddError($"{option.Name} requires --guided.");
            if (result.GetValue(Values)?.Any(pair => pair.IndexOf('=', StringComparison.Ordinal) < 1) == true)
                result.AddError("--set requires NAME=VALUE, such as --set namespace=shop.");
        });
    }
}
