using Cavra.Actors.Application.Validation;
using Cavra.Actors.Domain.Hooks.Rules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Application.Hooks;

/// <summary>Validates a webhook before it is saved.</summary>
public static class HookValidator
{
    /// <summary>Returns the webhook with a profile for each rule. The checks stop at an invalid field, to avoid follow-on errors.</summary>
    public static async Task<Hook> ValidateAsync(IGrainFactory grains, HookInputSealer sealer, Actor actor, Hook hook, FieldErrors errors)
    {
        if (!Hook.IsValidName(hook.Name))
            errors.Fail("name", "must start with a letter or digit and contain only letters, digits, dots, dashes and underscores "
                + $"(at most {Hook.MaxNameLength} characters)");
        if (errors.HasInvalidFields) return hook;
        foreach (var (field, message) in HookRouter.GetValidationErrors(hook.Rules)) errors.Fail(field, message);
        if (!errors.HasInvalidFields) await sealer.ValidateAsync(hook, errors.Fail);
        if (!errors.HasInvalidFields) hook = await HookRuleProfileValidator.CompleteRulesAsync(grains, actor, hook, errors);
        if (!errors.HasInvalidFields) await HookRuleInputValidator.ValidateAsync(grains, actor, hook, errors);
        return hook;
    }
}
