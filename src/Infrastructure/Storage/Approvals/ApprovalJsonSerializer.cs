using Cavra.Actors.Approvals;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Converts approvals to and from the JSON stored in their database row.</summary>
internal static class ApprovalJsonSerializer
{
    internal static string Serialize(Approval approval) => JsonSerializer.Serialize(approval, WireJson.Options);

    // The overload for strings would rent a buffer of three times the length, and an approval of 10,000 steps is about 1 MB.
    internal static Approval Deserialize(string json) => JsonSerializer.Deserialize<Approval>(Encoding.UTF8.GetBytes(json), WireJson.Options)!;
}
