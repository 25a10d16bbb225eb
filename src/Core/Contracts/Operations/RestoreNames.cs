namespace Cavra.Actors.Operations;

/// <summary>
/// The names under which a restore is recorded. It uses only the audit log and run comments, because a backup can have the schema of any
/// release.
/// </summary>
public static class RestoreNames
{
    public const string Actor = "system";

    /// <summary>The audit action. Besides each tenant's entry, one with an empty tenant lets a server find it by index.</summary>
    public const string Action = "installation.restore";

    /// <summary>The audit action whose detail is the signed checkpoint of a restore.</summary>
    public const string SignedAction = "installation.restore_signed";

    /// <summary>The audit action with which tokens and accounts begin to wait. Unlike a column, it fits a backup of any release.</summary>
    public const string HeldAction = "installation.restore_held";

    /// <summary>The audit action that ends the wait.</summary>
    public const string ConfirmedAction = "installation.restore_confirmed";

    public const string ConfirmCommand = "sudo cavra restore --confirm";

    public const string HoldProblem = "Cavra was restored from a backup, so its tokens and accounts wait for a confirmation";

    /// <summary>Selects the entry of a restore that waits for its confirmation, or no row.</summary>
    public const string SelectHoldSql = $"""
        SELECT object, detail FROM (
            SELECT action, object, detail FROM audit_log WHERE tenant_id = '' AND action IN ('{HeldAction}', '{ConfirmedAction}')
            ORDER BY audit_id DESC LIMIT 1
        ) latest WHERE action = '{HeldAction}'
        """;

    /// <summary>The start of a restore's ID, which is also the ID of its comment on each run that it revived.</summary>
    public const string IdPrefix = "restore-";
}
