using Xunit;

namespace Cavra.Actors.Testing.Kubernetes;

/// <summary>Marks a test that uses <see cref="RealKubernetesFixture"/>. The test is skipped if Kubernetes is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RealKubernetesFactAttribute : FactAttribute
{
    /// <summary>Skips the test if Kubernetes is not installed.</summary>
    public RealKubernetesFactAttribute() => Skip = KubernetesPrograms.SkipReason;
}

/// <summary>Marks a theory that uses <see cref="RealKubernetesFixture"/>. The theory is skipped if Kubernetes is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RealKubernetesTheoryAttribute : TheoryAttribute
{
    /// <summary>Skips the theory if Kubernetes is not installed.</summary>
    public RealKubernetesTheoryAttribute() => Skip = KubernetesPrograms.SkipReason;
}
