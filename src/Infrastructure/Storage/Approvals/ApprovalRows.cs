using Cavra.Actors.Approvals;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Converts approvals to and from the JSON stored in their database row.</summary>
internal static class ApprovalRows
{
    internal static string Json(Approval approval) => JsonSerializer.Serialize(approval, WireJson.Options);

    internal static Approval Parse(string json) => JsonSerializer.Deserialize<Approval>(json, WireJson.Options)!;
}
