using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Databases;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Credentials;

/// <summary>Seals the secret inputs that schedules, webhooks and grants store, and provides the tenant's cipher.</summary>
public sealed class SecretInputProtector(SealedValueService values, IGrainFactory grains)
{
    /// <summary>The owner of the inputs in a standing approval that no schedule or webhook holds.</summary>
    public const string GrantOwner = "grant";

    // Cannot collide with the scope of a key that workers lease, because those contain a slash.
    private const string Scope = "inputs";

    /// <summary>Returns null if this server has no encryption key.</summary>
    public async Task<SecretInputCipher?> FindCipherAsync(TenantId tenant)
    {
        try
        {
            return await LoadCipherAsync(values, tenant);
        }
        catch (SealedValueException)
        {
            return null;
        }
        catch (SecretMemoryException e)
        {
            throw new StoreUnavailableException(e.Message, e);
        }
    }

    /// <summary>Lists the secret inputs of a runbook's latest version. Returns null if there is no such runbook.</summary>
    public async Task<ImmutableArray<string>?> FindSecretInputsAsync(TenantId tenant, string runbookId)
    {
        var document = await grains.GetGrain<IRunbookCatalog>(tenant.Value).GetRunbookAsync(runbookId, null);
        return document is not null && RunbookLoader.LoadStored(document.CanonicalJson).Runbook is { } runbook
            ? SecretInputDetector.ListSealedInputs(runbook.Inputs)
            : null;
    }

    /// <summary>Returns the request's inputs with the secret ones sealed for its owner, or masked if this server has no key.</summary>
    public async Task<ImmutableSortedDictionary<string, string>> SealInputsAsync(PlanRequest request)
    {
        var inputs = request.InputsJson;
        if (inputs.IsEmpty || request is not { RunbookId: { } runbookId, SecretOwner: { } owner })
            return inputs;
        var names = await FindSecretInputsAsync(request.Actor.Tenant, runbookId) ?? [.. inputs.Keys.Where(SecretInputDetector.IsSecretLikeName)];
        names = names.RemoveAll(name => !inputs.TryGetValue(name, out var json) || !NeedsSealing(json));
        if (names.IsEmpty)
            return inputs;
        return await FindCipherAsync(request.Actor.Tenant) is { } cipher
            ? inputs.SetItems(names.Select(name => KeyValuePair.Create(name, cipher.SealForStorage(owner, runbookId, name, inputs[name]))))
            : GivenInputs.Mask(inputs, names);
    }

    /// <summary>Decrypts a step's secret input into locked memory, which the caller must wipe.</summary>
    /// <exception cref="SealedValueException">This server does not have the key.</exception>
    internal static async Task<SecretBuffer> OpenAsync(SealedValueService values, TenantId tenant, CredentialUse use)
    {
        var padded = (await LoadCipherAsync(values, tenant)).OpenForStep(use.Id, use.SealedValue!)
            ?? throw new SealedValueException("sealed_value_damaged", $"{use.Id} cannot be decrypted with this server's key");
        try
        {
            var length = padded.AsSpan().TrimEnd((byte)0).Length;
            var value = SecretBuffer.Create(length);
            padded.AsSpan(0, length).CopyTo(value.GetSpan());
            return value;
        }
        finally
        {
            Array.Clear(padded);
        }
    }

    private static bool NeedsSealing(string json) =>
        json is not ("null" or "\"\"" or GivenInputs.MaskJson) && !SecretInputCipher.IsStored(json) && !OpenSqlInputs.IsPlaceholder(json);

    private static async Task<SecretInputCipher> LoadCipherAsync(SealedValueService values, TenantId tenant)
    {
        using var key = await ShellStateKeyProvider.DeriveKeyAsync(values, tenant, Scope);
        return new(key.GetSpan());
    }
}
