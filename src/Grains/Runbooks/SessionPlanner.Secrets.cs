using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Opens the secret inputs that a schedule, webhook or grant has stored, and gives the compiler the key to seal them in the plan.</summary>
internal sealed partial class SessionPlanner
{
    /// <summary>Plans a run of a runbook.</summary>
    /// <param name="registryStamp">The catalog's stamp, read after the request arrived (<see cref="IPlanSource"/>).</param>
    public async Task<PlanReply> PlanRunbookAsync(PlanRequest request, CatalogEntry entry, string registryStamp)
    {
        var names = SecretInputDetector.ListSealedInputs(entry.Runbook.Inputs);
        var cipher = names.IsEmpty ? null : await FindSecretCipherAsync();
        if (!names.IsEmpty && cipher is null)
            return RefuseInput(names[0], "is secret, and the server has no encryption key. Set CAVRA_SECRETS__KEY_FILE on every server.");
        foreach (var (name, stored) in request.InputsJson.Where(input => SecretInputCipher.IsStored(input.Value)))
        {
            // An input that has become public must not show what was entered as a secret.
            if (!names.Contains(name) || request.SecretOwner is not { } owner
                || cipher!.OpenStored(owner, entry.Runbook.RunbookId, name, stored) is not { } json)
                return RefuseInput(name, "has a sealed value that was stored for another use. Provide the value again.");
            request = request with { InputsJson = request.InputsJson.SetItem(name, json) };
        }

        var reply = await PlanWithOpenInputsAsync(request, entry, registryStamp);
        return names.IsEmpty ? reply : reply with { SecretInputs = names };
    }

    private static PlanReply RefuseInput(string name, string problem)
    {
        var refusal = Refusal.Create(ApiError.InputsInvalid, $"The input {name} {problem}");
        return new() { Problems = [refusal with { Errors = refusal.Errors.Add("inputs." + name, [problem]) }] };
    }

    private async Task<SecretInputCipher?> FindSecretCipherAsync() => secretInputs is null ? null : await secretInputs.FindCipherAsync(tenant);

    private async Task<CompileRequest> AddSecretCipherAsync(CompileRequest request) =>
        !SecretInputDetector.ListSealedInputs(request.Runbook.Inputs).IsEmpty && await FindSecretCipherAsync() is { } cipher
            ? request with { SecretCipher = cipher }
            : request;
}
