using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Hooks;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Inputs.Secrets;

namespace Cavra.Actors.Application.Hooks;

/// <summary>Seals the values that a webhook's rules give to secret inputs.</summary>
public sealed class HookInputSealer(SecretInputProtector protector)
{
    public async Task<Hook> SealAsync(Hook hook)
    {
        foreach (var (index, rule) in hook.Rules.Index().Where(entry => !entry.Item.Inputs.IsEmpty))
        {
            var request = Trigger.CreateRequest(HookRequestFactory.CreateActor(hook, null), rule);
            var templates = request.InputsJson.Where(input => Trigger.HasPlaceholder(input.Value)).Select(input => input.Key);
            request = request with { RunbookId = request.RunbookId ?? "", InputsJson = request.InputsJson.RemoveRange(templates) };
            var values = (await protector.SealInputsAsync(request)).Select(input => KeyValuePair.Create(input.Key, JsonElement.Parse(input.Value)));
            hook = hook with { Rules = hook.Rules.SetItem(index, rule with { Inputs = rule.Inputs.SetItems(values) }) };
        }

        return hook;
    }

    /// <summary>Reports the field and message of each secret input that cannot be sealed.</summary>
    public async Task ValidateAsync(Hook hook, Action<string, string> report)
    {
        foreach (var (index, rule) in hook.Rules.Index().Where(entry => !entry.Item.Inputs.IsEmpty))
        {
            var runbookId = rule.Runbook is { } named && !Trigger.HasPlaceholder(named) ? RunbookIds.Normalize(named) : null;
            var declared = runbookId is null ? null : await protector.FindSecretInputsAsync(hook.Tenant, runbookId);
            var secrets = rule.Inputs.Where(input => declared?.Contains(input.Key) ?? SecretInputDetector.IsSecretLikeName(input.Key));
            foreach (var (name, value) in secrets)
            {
                var field = $"rules[{index}].inputs.{name}";
                if (Trigger.HasPlaceholder(value.GetRawText()))
                    report(field, "is secret, so it cannot come from an alert, whose content is stored. Give it a fixed value, or use a credential");
                else if (runbookId is null)
                    report(field, "is secret, and is sealed for one runbook. Name the runbook in the rule");
            }
        }
    }
}
