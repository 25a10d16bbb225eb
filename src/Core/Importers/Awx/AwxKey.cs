using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>By what objects of an export name each other. Two organizations may have objects of one name.</summary>
/// <param name="Type">Such as <c>job_template</c>; empty where the file does not say it.</param>
internal sealed record AwxKey(string Type, string Organization, string Name)
{
    /// <summary>What a reference names; null when there is none.</summary>
    internal static AwxKey? Of(RawNode? reference) => reference switch
    {
        RawMap map when map.Text("name") is { } name => new(map.Text("type") ?? "", OrganizationOf(map), name),
        RawScalar { Text.Length: > 0 } text => new("", "", text.Text),
        _ => null,
    };

    /// <summary>The key of an object itself.</summary>
    internal static AwxKey OfObject(RawMap map) =>
        Of(map["natural_key"]) ?? new("", OrganizationOf(map), map.Text("name") ?? "");

    /// <summary>Whether both mean the same object of one list: some versions leave the organization out.</summary>
    internal bool Fits(AwxKey other) =>
        Name == other.Name && (Organization.Length == 0 || other.Organization.Length == 0 || Organization == other.Organization);

    private static string OrganizationOf(RawMap map) => Of(map["organization"])?.Name ?? "";
}
