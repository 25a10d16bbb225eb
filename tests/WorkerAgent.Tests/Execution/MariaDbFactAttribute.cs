namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Marks a test that uses a <see cref="MariaDbServer"/>. The test is skipped, with a reason, if MariaDB is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class MariaDbFactAttribute : FactAttribute
{
    /// <summary>Skips the test if MariaDB is not installed.</summary>
    public MariaDbFactAttribute() => Skip = MariaDbServer.SkipReason;
}

/// <summary>
/// Marks a theory that uses a <see cref="MariaDbServer"/>. The theory is skipped, with a reason, if MariaDB is not installed.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class MariaDbTheoryAttribute : TheoryAttribute
{
    /// <summary>Skips the theory if MariaDB is not installed.</summary>
    public MariaDbTheoryAttribute() => Skip = MariaDbServer.SkipReason;
}
