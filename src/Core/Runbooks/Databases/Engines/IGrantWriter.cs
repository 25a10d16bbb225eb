namespace Cavra.Actors.Runbooks.Databases.Engines;

/// <summary>Writes the SQL that an admin runs to set up a database's users. The read user gets no right that can change anything.</summary>
public interface IGrantWriter
{
    /// <summary>Creates users who can read and change rows.</summary>
    string WriteUsers(string url, string reader, string writer);

    /// <summary>Lets existing users do administrative work.</summary>
    /// <param name="owner">The role that owns new objects, or null.</param>
    string WriteOperations(string url, string reader, string writer, IEnumerable<DatabaseOperation> operations, string? owner);
}
