namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Administrative work that needs more rights than reading and changing rows.</summary>
public enum DatabaseOperation
{
    Monitoring,
    Sessions,
    Maintenance,
    Schema,
    Settings,
    Replication,
    Cascades,
    Users,
    Dumps,
}
