using Cavra.Actors.Approvals;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Approvals as JSON in their row.</summary>
internal static class ApprovalRows
{
    internal static string Json(Approval approval) => JsonSerializer.Serialize(approval, WireJson.Options);

    internal static Approval Parse(string json) => JsonSerializer.Deserialize<Approval>(json, WireJson.Options)!;
}
