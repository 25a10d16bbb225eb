using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.People;

/// <summary>Implements <c>cavra user</c>, which manages built-in accounts.</summary>
internal static class UserCommands
{
    internal static Command Create(CliContext context) => new("user", "Invite people, and manage their roles and groups")
    {
        new Command("list", "List the users").WithApiHandler(context, "admin", UserPrinter.PrintListAsync),
        CreateInviteCommand(context),
        CreateEditCommand(context),
        CreateDisableCommand(context),
        AddChangeHandler(
            context, new("enable", "Let a disabled user sign in again"),
            (call, name, reason) => call.Client.Users[name].Enable.PostAsync(new UserReason { Reason = reason }, call.CancellationToken)),
        AddChangeHandler(
            context, new("reset", "Replace a lost sign-in or invitation with a new link"),
            (call, name, reason) => call.Client.Users[name].Reset.PostAsync(new UserReason { Reason = reason }, call.CancellationToken)),
        AddChangeHandler(
            context, new("confirm", "Confirm that a user is not the admin who invited them"),
            (call, name, reason) => call.Client.Users[name].Confirm.PostAsync(new UserReason { Reason = reason }, call.CancellationToken)),
        CreateLinkCommand(context),
        CreateInvitationCommand(context),
        UserProposalCommands.Create(context),
        UserRecoverCommand.Create(context),
    };

    internal static Argument<string> CreateNameArgument() => new("USER") { Description = "User name or email address" };

    private static Command CreateInviteCommand(CliContext context)
    {
        var roles = CreateListOption("--role", "viewer, operator, approver, admin or auditor (default: operator)", "ROLE");
        var groups = CreateListOption("--group", "Groups, for quorums and access entries", "GROUP");
        var displayName = CreateDisplayNameOption();
        var command = new Command("invite", "Add a user, and print their invitation link") { roles, groups, displayName };
        return AddChangeHandler(context, command, (call, name, reason) =>
        {
            var request = new NewUser
            {
                Name = name,
                Roles = GetList(call, roles),
                Groups = GetList(call, groups),
                DisplayName = call.GetValue(displayName),
                Reason = reason,
            };
            return call.Client.Users.PostAsync(request, call.CancellationToken);
        });
    }

    private static Command CreateEditCommand(CliContext context)
    {
        var addRoles = CreateListOption("--add-role", "Roles to add", "ROLE");
        var removeRoles = CreateListOption("--remove-role", "Roles to remove", "ROLE");
        var addGroups = CreateListOption("--add-group", "Groups to join", "GROUP");
        var removeGroups = CreateListOption("--remove-group", "Groups to leave", "GROUP");
        var displayName = CreateDisplayNameOption();
        var pair = new Option<bool?>("--team-of-two")
        {
            Description = "With exactly two approvers, let the requester's confirmation be one of two approvals. Add `false` to end it",
        };
        var command = new Command("edit", "Change a user's roles, groups or full name")
        {
            addRoles, removeRoles, addGroups, removeGroups, displayName, pair,
        };
        Option[] fields = [.. command.Options];
        command.Validators.Add(result =>
        {
            if (Array.TrueForAll(fields, option => result.GetResult(option) is null or { Implicit: true }))
                result.AddError("Nothing to change. Pass an option such as --add-role or --remove-group.");
        });
        return AddChangeHandler(context, command, (call, name, reason) =>
        {
            var request = new UserEdit
            {
                AddRoles = GetList(call, addRoles),
                RemoveRoles = GetList(call, removeRoles),
                AddGroups = GetList(call, addGroups),
                RemoveGroups = GetList(call, removeGroups),
                TeamOfTwo = call.GetValue(pair),
                DisplayName = call.GetValue(displayName),
                Reason = reason,
            };
            return call.Client.Users[name].Edit.PostAsync(request, call.CancellationToken);
        });
    }

    private static Command CreateDisableCommand(CliContext context)
    {
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask, even if schedules will stop" };
        var command = new Command("disable", "End a user's sign-ins, requests, tokens, grants and pending votes\n"
            + "It first names the schedules that will stop, and at a terminal then asks. Runs that have begun to make changes continue.") { yes };
        return AddChangeHandler(context, command, async (call, name, reason) =>
        {
            var user = call.Client.Users[name];
            var stopping = (await user.Removal.GetAsync(call.CancellationToken)).Schedules;
            foreach (var block in stopping) call.Printer.PrintStatus($"schedule {block.Schedule} will stop: {block.Reason} {block.Remedy}");
            var shouldAsk = stopping.Count > 0 && !call.GetValue(yes) && TerminalPrompt.IsAvailable(context);
            if (shouldAsk && !await TerminalPrompt.ConfirmAsync(context, $"Disable {name}?", call.CancellationToken))
                throw new CliFailureException($"{name} was not disabled.");
            return await user.Disable.PostAsync(new UserReason { Reason = reason }, call.CancellationToken);
        });
    }

    private static Command CreateLinkCommand(CliContext context)
    {
        var subject = new Argument<string?>("SUBJECT") { Description = "The person's sub claim at the provider", Arity = ArgumentArity.ZeroOrOne };
        var none = new Option<bool>("--none") { Description = "Record that the person has no identity at the provider" };
        var command = new Command("link", "Propose linking a user to their identity at the provider") { subject, none };
        command.Validators.Add(result =>
        {
            if (result.GetValue(none) != (result.GetValue(subject) is null)) result.AddError("Pass either SUBJECT or --none.");
        });
        return AddChangeHandler(context, command, (call, name, reason) => call.Client.Users[name].Link.PostAsync(
            new UserLink { ProviderSubject = call.GetValue(subject), None = call.GetValue(none), Reason = reason }, call.CancellationToken));
    }

    private static Command CreateInvitationCommand(CliContext context)
    {
        var name = CreateNameArgument();
        var command = new Command("invitation", "Print a link that is waiting for you, such as after --json or a confirmation in the browser") { name };
        return command.WithApiHandler(context, "admin", call => UserPrinter.FetchAndPrintLinkAsync(call, call.GetValue(name)));
    }

    private static Command AddChangeHandler(
        CliContext context, Command command, Func<ApiCommandContext, string, string?, Task<UserChangeOutcome>> send)
    {
        var name = CreateNameArgument();
        var reason = new Option<string?>("--reason", "-r") { Description = "Reason, for the audit log", HelpName = "TEXT" };
        command.Arguments.Insert(0, name);
        command.Add(reason);
        return command.WithApiHandler(context, "admin", async call =>
        {
            var outcome = await send(call, call.GetValue(name), call.GetValue(reason));
            if (!call.Printer.TryPrintJson(outcome)) await UserPrinter.PrintOutcomeAsync(call, outcome);
            return ExitCodes.Ok;
        });
    }

    private static Option<string[]> CreateListOption(string name, string description, string item) =>
        new(name) { Description = description, HelpName = item + ",..." };

    private static Option<string?> CreateDisplayNameOption() => new("--display-name") { Description = "Full name", HelpName = "TEXT" };

    private static List<string> GetList(ApiCommandContext call, Option<string[]> option) =>
        [.. (call.GetValue(option) ?? []).SelectMany(value => value.Split(',', StringSplitOptions.TrimEntries))];
}
