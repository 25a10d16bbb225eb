using Cavra.Actors.Identity;

namespace Cavra.Actors.Silo.Streams;

/// <summary>
/// Names of the event streams. Orleans stores subscriptions under the key <c>PROVIDER/NAMESPACE/KEY</c>, which never parses as a number, so tenants
/// such as <c>042</c> and <c>42</c> have separate rows.
/// </summary>
internal static class StreamNames
{
    public const string Provider = "events";
    public const string ChangesNamespace = "changes";
    public const string InboxNamespace = "runs";

    public static StreamId GetChangesId(TenantId tenant) => StreamId.Create(ChangesNamespace, tenant.Value);

    public static StreamId GetInboxId(string inbox) => StreamId.Create(InboxNamespace, inbox);
}
