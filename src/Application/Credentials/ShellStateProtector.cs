using Cavra.Actors.Approvals;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Credentials;

/// <summary>
/// Encrypts shell state on its way into the database and decrypts it on its way out. Each tenant has its own key, which workers never
/// receive.
/// </summary>
public sealed class ShellStateProtector(SealedValueService values) : IApprovalStepDecryptor
{
    // Cannot collide with the scope of a key that workers lease, because those contain a slash.
    private const string StorageScope = "storage";
    private const string TerminalField = "terminal";

    /// <summary>Returns the cipher for a tenant's stored state, which the caller must dispose. It has no key if this server has none.</summary>
    /// <param name="scope">The scope of a worker's key, to decrypt what the worker stored in its own journal.</param>
    public async Task<ShellStorageCipher> GetCipherAsync(TenantId tenant, string scope = StorageScope)
    {
        try
        {
            using var key = await ShellStateKeyProvider.DeriveKeyAsync(values, tenant, scope);
            return new(key.GetSpan());
        }
        catch (SealedValueException)
        {
            return new([]);
        }
        catch (SecretMemoryException e)
        {
            // Locked memory is exhausted only temporarily, so make the caller retry instead of giving up the values.
            throw new StoreUnavailableException(e.Message, e);
        }
    }

    /// <summary>Returns the history with the shell state in its plan and events decrypted. The events keep their stored hashes.</summary>
    public async Task<SessionHistory> DecryptHistoryAsync(SessionHistory history)
    {
        if (!HasInitialState(history.Plan) && !history.Events.Any(HasEncryptedValues))
            return history;
        using var cipher = await GetCipherAsync(history.Tenant);
        return history with
        {
            Plan = MapInitialState(history.Plan, cipher.Decrypt),
            Events =
            [
                .. history.Events.Select(e => HasEncryptedValues(e) && SessionEventSerializer.Deserialize(e) is RunEnded ended
                    ? e with { Payload = SessionEventSerializer.Serialize(ended with { ShellChanges = cipher.Decrypt(ended.ShellChanges) }) }
                    : e),
            ],
        };
    }

    /// <summary>Returns approval steps whose shell state is encrypted, as they are stored.</summary>
    public Task<ImmutableArray<ApprovalStep>> EncryptStepsAsync(TenantId tenant, ImmutableArray<ApprovalStep> steps) =>
        MapTerminalFieldsAsync(tenant, steps, (cipher, text) => cipher.EncryptText(text));

    /// <inheritdoc/>
    public Task<ImmutableArray<ApprovalStep>> DecryptStepsAsync(TenantId tenant, ImmutableArray<ApprovalStep> steps) =>
        MapTerminalFieldsAsync(tenant, steps, (cipher, text) => cipher.DecryptText(text));

    /// <summary>Returns whether the plan starts with the shell state of an earlier run.</summary>
    internal static bool HasInitialState(SessionPlan plan) => plan.Steps.Any(s => s.Terminal is { State.IsDefaultOrEmpty: false });

    internal static SessionPlan MapInitialState(SessionPlan plan, Func<ShellVariable, ShellVariable> transform) => plan with
    {
        Steps =
        [
            .. plan.Steps.Select(step => step.Terminal is not { State.IsDefaultOrEmpty: false } terminal ? step : step with
            {
                Terminal = terminal with
                {
                    State = ShellStates.MapVariables(terminal.State, transform),
                    Expected = [.. terminal.Expected.Select(transform)],
                },
            }),
        ],
    };

    private static bool HasEncryptedValues(StoredEvent stored) =>
        stored.EventType is EventTypes.StepCompleted or EventTypes.StepFailed && stored.Payload.Contains("\"stored_value\"", StringComparison.Ordinal);

    private async Task<ImmutableArray<ApprovalStep>> MapTerminalFieldsAsync(
        TenantId tenant, ImmutableArray<ApprovalStep> steps, Func<ShellStorageCipher, string, string> transform)
    {
        if (!steps.Any(s => !s.Fields.IsDefault && s.Fields.Any(f => f.Name == TerminalField)))
            return steps;
        using var cipher = await GetCipherAsync(tenant);
        return
        [
            .. steps.Select(step => step.Fields.IsDefault ? step : step with
            {
                Fields = [.. step.Fields.Select(f => f.Name == TerminalField ? f with { Value = transform(cipher, f.Value) } : f)],
            }),
        ];
    }
}
