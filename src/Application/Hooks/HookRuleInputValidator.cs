using Cavra.Actors.Application.Validation;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans.Validation;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Hooks;

/// <summary>Rejects hook rules that omit an input which a change uses, because every alert would be refused.</summary>
internal static class HookRuleInputValidator
{
    public static async Task ValidateAsync(IGrainFactory grains, Actor actor, Hook hook, FieldErrors errors)
    {
        var catalog = grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value);
        foreach (var (index, rule) in hook.Rules.Index())
        {
            if (await FindRunbookAsync(catalog, rule) is not { } runbook
                || !runbook.GetAllInputDeclarations().Any(input => input is { Required: false, Default: null })) continue;
            var given = rule.Inputs.ToImmutableSortedDictionary(input => input.Key, input => input.Value.GetRawText(), StringComparer.Ordinal);
            var hasProfile = WireNames<EnvironmentProfile>.TryParse(rule.EnvironmentProfile ?? "", out var profile);
            var reply = await catalog.PlanSessionAsync(new()
            {
                Actor = actor,
                TicketId = rule.Ticket,
                RunbookId = runbook.RunbookId,
                EnvironmentProfile = profile,
                DerivesProfile = !hasProfile,
                Environment = hasProfile ? null : runbook.Environments[0],
                InputsJson = SampleInputBuilder.Build(runbook, given, host: null),
            });
            foreach (var (name, problem) in OmittedInputRule.ListRefusedInputs(runbook, reply.Problems, given.Keys))
                errors.Fail($"rules[{index}].inputs.{name}", problem);
        }
    }

    /// <summary>Returns samples for the inputs that are not required, whose absence could hide the runbook's environment.</summary>
    public static async Task<ImmutableSortedDictionary<string, string>> SampleOmittableInputsAsync(IRunbookCatalog catalog, HookRule rule)
    {
        var none = ImmutableSortedDictionary<string, string>.Empty;
        if (await FindRunbookAsync(catalog, rule) is not { } runbook) return none;
        var omittable = runbook.Inputs.RemoveAll(input => input.Required || input.Type == InputType.Hosts);
        return SampleInputBuilder.Build(runbook with { Inputs = omittable }, none, host: null, [.. omittable.Select(input => input.Name)]);
    }

    private static async Task<Runbook?> FindRunbookAsync(IRunbookCatalog catalog, HookRule rule) =>
        rule.Runbook is { } id && !id.Contains("{{", StringComparison.Ordinal)
            && await catalog.GetRunbookAsync(RunbookIds.Normalize(id), null) is { } document
            ? RunbookLoader.LoadStored(document.CanonicalJson).Runbook
            : null;
}
