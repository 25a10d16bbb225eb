using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>The key by which objects in an AWX export refer to each other. Names are unique only within an organization.</summary>
/// <param name="Type">The object type, such as <c>job_template</c>. Empty if the export omits it.</param>
internal sealed record AwxKey(string Type, string Organization, string Name)
{
    /// <summary>Returns the key that a reference points to, or null if the reference is missing.</summary>
    internal static AwxKey? FromReference(RawNode? reference) => reference switch
    {
        RawMap map when map.GetText("name") is { } name => new(map.GetText("type") ?? "", GetOrganizationName(map), name),
        RawScalar { Text.Length: > 0 } text => new("", "", text.Text),
        _ => null,
    };

    /// <summary>Returns an object's own key.</summary>
    internal static AwxKey FromObject(RawMap map) =>
        FromReference(map["natural_key"]) ?? new("", GetOrganizationName(map), map.GetText("name") ?? "");

    /// <summary>
    /// Returns whether both keys identify the same object in a list. An empty organization matches any other, because some AWX versions
    /// omit it.
    /// </summary>
    internal bool Matches(AwxKey other) =>
        Name == other.Name && (Organization.Length == 0 || other.Organization.Length == 0 || Organization == other.Organization);

    private static string GetOrganizationName(RawMap map) => FromReference(map["organization"])?.Name ?? "";
}
