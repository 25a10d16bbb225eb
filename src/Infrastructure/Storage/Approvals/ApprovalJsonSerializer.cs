using Cavra.Actors.Approvals;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Converts approvals to and from the JSON stored in their database row.</summary>
internal static class ApprovalJsonSerializer
{
    internal static string Serialize(Approval approval) => JsonSerializer.Serialize(approval, WireJson.Options);

    internal static Approval Deserialize(string json) => JsonSerializer.Deserialize<Approval>(json, WireJson.Options)!;
}
