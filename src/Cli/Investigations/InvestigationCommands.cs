using System.CommandLine;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Implements <c>cavra investigation</c>, which offers the actions of <c>cavra investigate</c> as subcommands.</summary>
internal static class InvestigationCommands
{
    private static readonly string[] SharedOptions = ["--output", "--json", "--jq", "--context", "--api", "--token", "--as"];

    internal static Command Create(CliContext context)
    {
        var close = CreateSubcommand(context, "close", "Close a ticket's investigation\nAn investigation is a record of the ad hoc commands that you run to troubleshoot a ticket.", needsTicket: true, name => name == "--close");
        var summary = close.Options.Single(o => o.Name == "--close");
        summary.Aliases.Add("--summary");
        summary.Required = true;
        return new("investigation", "Open, close and list investigations\nAn investigation is a record of the ad hoc commands that you run to troubleshoot a ticket.")
        {
            CreateSubcommand(context, "open", "Open an investigation for a ticket, or join the one that is already open\nAn investigation is a record of the ad hoc commands that you run to troubleshoot a ticket.", needsTicket: true, name => name is not ("--close" or "--evidence")),
            close,
            CreateSubcommand(context, "list", "List open investigations\nAn investigation is a record of the ad hoc commands that you run to troubleshoot a ticket.", needsTicket: false, _ => false),
        };
    }

    /// <summary>Creates a command that runs the handler of <c>cavra investigate</c> with a subset of its options.</summary>
    private static Command CreateSubcommand(CliContext context, string name, string description, bool needsTicket, Func<string, bool> hasOption)
    {
        var source = InvestigateCommand.Create(context);
        var command = new Command(name, description) { Action = source.Action };
        if (needsTicket)
        {
            var ticket = source.Arguments[0];
            (ticket.Arity, ticket.Description) = (ArgumentArity.ExactlyOne, "Ticket ID");
            command.Add(ticket);
        }
        foreach (var option in source.Options.Where(o => SharedOptions.Contains(o.Name) || hasOption(o.Name))) command.Add(option);
        command.Validators.AddRange(source.Validators);
        return command;
    }
}
