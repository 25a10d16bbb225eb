using Xunit;

namespace Cavra.Actors.Testing.Vault;

/// <summary>Marks a test that uses <see cref="RealVaultFixture"/>. The test is skipped if Vault is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RealVaultFactAttribute : FactAttribute
{
    /// <summary>Skips the test if Vault is not installed.</summary>
    public RealVaultFactAttribute() => Skip = VaultProcess.SkipReason;
}

/// <summary>Marks a theory that uses <see cref="RealVaultFixture"/>. The theory is skipped if Vault is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RealVaultTheoryAttribute : TheoryAttribute
{
    /// <summary>Skips the theory if Vault is not installed.</summary>
    public RealVaultTheoryAttribute() => Skip = VaultProcess.SkipReason;
}
