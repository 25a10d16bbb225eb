using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Policy;
using Cavra.Actors.Cli.Refusals;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Investigations.Guided;

/// <summary>Proposes the policy entries that a denied block needs. A user who is not an admin gets the command to pass to one.</summary>
internal sealed class BlockPolicyProposer(ApiCommandContext call, NotebookClient client)
{
    internal async Task ProposeAsync(CommandBlock block, BlockOverrides overrides)
    {
        // On a development instance, this acts as the same test user as `cavra policy suggest`.
        var target = call.Api.Target.IsDevelopment
            ? new ConnectionResolver(call.Context, ConnectionOptions.Read(call.Parsed), "admin").Resolve()
            : call.Api.Target;
        using var api = new ApiClient(target, call.Context.Delay, call.Printer.PrintStatus);
        try
        {
            var suggestion = await client.SuggestPolicyAsync(api.Client, block, overrides);
            await PolicySuggestCommand.PrintAndProposeAsync(
                call with { Api = api }, suggestion, $"Allow block {block.Number} of the investigation {client.Investigation.TicketId}");
        }
        catch (CliFailureException error) when (error.Code == ApiError.Forbidden)
        {
            var (hosts, cluster) = client.GetTarget(block, overrides);
            (string Name, string Value)[] options =
            [
                ("--command", overrides.Command ?? block.Command), ("--hosts", string.Join(' ', hosts)), ("--cluster", cluster),
                ("--become", overrides.Become ?? block.Become), ("--rollback", overrides.Rollback ?? block.Rollback),
                ("--profile", client.Investigation.EnvironmentProfile),
            ];
            var step = new RefusedCommand(call, error.Details).SuggestToAdmin(
                "Only an admin can propose a policy change. Ask one to run", "policy suggest",
                [.. options.Where(o => o.Value.Length > 0).SelectMany(o => new[] { o.Name, o.Value }), "--propose"]);
            await call.Context.Error.WriteLineAsync(TerminalTextEscaper.EscapeMultiline($"{step.Purpose}:\n    {step.Command}"));
        }
    }
}
