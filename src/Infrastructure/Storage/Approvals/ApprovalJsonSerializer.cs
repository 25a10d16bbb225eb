using Cavra.Actors.Approvals;
using Cavra.Actors.Storage.OldShapes;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Converts approvals to and from the JSON stored in their database row.</summary>
internal static class ApprovalJsonSerializer
{
    internal static string Serialize(Approval approval) => JsonSerializer.Serialize(approval, WireJson.Options);

    internal static Approval ReadColumn(NpgsqlDataReader reader, int ordinal) =>
        ApprovalEffectReader.AddMissingEffects(ReadColumnAsStored(reader, ordinal));

    // Read the column as UTF-8. An approval of 10,000 steps is about 1 MB, and a string would take five times as much temporary memory.
    internal static Approval ReadColumnAsStored(NpgsqlDataReader reader, int ordinal) =>
        JsonSerializer.Deserialize<Approval>(reader.GetFieldValue<byte[]>(ordinal), WireJson.Options)!;
}
