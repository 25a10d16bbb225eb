namespace Cavra.Actors.Targets;

/// <summary>The kinds of target that have a field of their own in steps and commands. All others share the field <c>target</c>.</summary>
public static class TargetKindNames
{
    public const string Host = "host";
    public const string Cluster = "cluster";
    public const string Database = "database";

    public static bool HasOwnField(string kind) => kind is Host or Cluster or Database;
}
