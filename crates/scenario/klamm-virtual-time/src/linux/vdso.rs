//! Makes a new program read the virtual clock.
//!
//! Every runtime, including Go's and a static libc, looks the clock functions up in the symbol
//! table of the vDSO. Before the program starts, that table is changed to point to `stub.s`, which
//! calls the kernel's function and adds the offset. The stub replaces the section headers, which
//! loaders do not read.

use std::fs;
use std::io;
use std::mem::offset_of;
use std::os::unix::fs::FileExt as _;

use nix::unistd::{Pid, getpid};
use object::LittleEndian;
use object::elf::{FileHeader64, PT_LOAD, ProgramHeader64, SHT_DYNSYM, Sym64};
use object::read::elf::{FileHeader as _, ProgramHeader as _, SectionHeader as _, Sym as _};

use super::clock::{Clock, SIGNATURE_WORD, nanoseconds};
use super::tracee::{Memory, Stopped, open_memory};
use super::{context, system};

/// The size of the stub, and the offsets of its parts.
pub(super) const STUB_SIZE: usize = 336;
const STARTING_OFFSET: u64 = 8;
const ATTACH: u64 = 48;
const CLOCK_GETTIME: u64 = 96;
const GETTIMEOFDAY: u64 = 208;
const TIME: u64 = 288;

/// The code segment selector of a 64-bit program.
const LONG_MODE_SELECTOR: u64 = 0x33;

type Segment = ProgramHeader64<LittleEndian>;
type Header = FileHeader64<LittleEndian>;

/// The changed vDSO, which is the same for every program apart from the stub's first words.
pub(super) struct Vdso {
    image: Vec<u8>,
    /// The offsets of the stub and of the kernel's functions.
    stub: u64,
    kernel_clock_gettime: u64,
    kernel_gettimeofday: u64,
}

impl Vdso {
    /// Prepares the change from the supervisor's own vDSO.
    pub(super) fn prepare() -> io::Result<Self> {
        let original = read_own().map_err(|error| context("cannot read the vDSO", error))?;
        Self::change(&original).map_err(|error| context("the vDSO has an unknown layout", error))
    }

    fn change(original: &[u8]) -> Result<Self, Box<dyn std::error::Error>> {
        let header = Header::parse(original)?;
        let segments = header.program_headers(LittleEndian, original)?;
        if segments
            .iter()
            .any(|segment| segment.p_type(LittleEndian) == PT_LOAD && segment.p_vaddr(LittleEndian) != 0)
        {
            return Err("it is linked at a fixed address".into());
        }
        let sections = header.sections(LittleEndian, original)?;
        let symbols = sections.symbols(LittleEndian, original, SHT_DYNSYM)?;
        let table_offset = sections.section(symbols.section())?.sh_offset(LittleEndian) as usize;
        let stub = header.e_shoff(LittleEndian).next_multiple_of(16);

        let mut vdso =
            Self { image: original.to_vec(), stub, kernel_clock_gettime: 0, kernel_gettimeofday: 0 };
        for (index, symbol) in symbols.iter().enumerate() {
            let name = symbols.symbol_name(LittleEndian, symbol)?;
            let entry = match name.strip_prefix(b"__vdso_").unwrap_or(name) {
                b"clock_gettime" => {
                    vdso.kernel_clock_gettime = symbol.st_value(LittleEndian);
                    CLOCK_GETTIME
                }
                b"gettimeofday" => {
                    vdso.kernel_gettimeofday = symbol.st_value(LittleEndian);
                    GETTIMEOFDAY
                }
                b"time" => TIME,
                _ => continue,
            };
            let at = table_offset
                + index * size_of::<Sym64<LittleEndian>>()
                + offset_of!(Sym64<LittleEndian>, st_value);
            vdso.overwrite(at, &(stub + entry).to_le_bytes())?;
        }
        if vdso.kernel_clock_gettime == 0 || vdso.kernel_gettimeofday == 0 {
            return Err("it has no clock functions".into());
        }
        vdso.overwrite(stub as usize, system::stub())?;
        // rustix rejects a symbol that is outside of the loaded segment.
        let loaded = segments.iter().position(|segment| segment.p_type(LittleEndian) == PT_LOAD);
        let loaded = loaded.ok_or("it has no loaded segment")?;
        let at = header.e_phoff(LittleEndian) as usize + loaded * size_of::<Segment>();
        for size in [offset_of!(Segment, p_filesz), offset_of!(Segment, p_memsz)] {
            vdso.overwrite(at + size, &(stub + STUB_SIZE as u64).to_le_bytes())?;
        }
        vdso.overwrite(offset_of!(Header, e_shoff), &[0; 8])?;
        vdso.overwrite(offset_of!(Header, e_shnum), &[0; 2])?;
        vdso.overwrite(offset_of!(Header, e_shstrndx), &[0; 2])?;
        Ok(vdso)
    }

    fn overwrite(&mut self, at: usize, bytes: &[u8]) -> Result<(), &'static str> {
        self.image.get_mut(at..at + bytes.len()).ok_or("it has no room")?.copy_from_slice(bytes);
        Ok(())
    }

    /// Changes the vDSO of a program that has just been executed, and makes it attach the shared
    /// page next. Until that has succeeded, its offset stays as it is now.
    pub(super) fn install(&self, stopped: &mut Stopped, clock: &Clock) -> io::Result<()> {
        if stopped.registers.cs != LONG_MODE_SELECTOR {
            return Err(io::Error::other("it is a 32-bit program"));
        }
        let base = address(stopped.thread)?;
        let stub = base + self.stub;
        let words = [
            stub + STARTING_OFFSET,
            nanoseconds(clock.offset()),
            base + self.kernel_clock_gettime,
            base + self.kernel_gettimeofday,
            clock.page_id as u64,
        ];
        let memory = open_memory(stopped.thread)?;
        memory.write_all_at(&self.image, base)?;
        memory.write_all_at(words.map(u64::to_ne_bytes).as_flattened(), stub)?;
        stopped.registers.rip = stub + ATTACH;
        stopped.store()
    }

    /// Makes a program read the offset from the shared page, for which `shmat` returned `page`.
    pub(super) fn use_page(&self, process: Pid, page: u64, clock: &Clock) -> io::Result<()> {
        let signature = Memory::of(process).read_words(page.wrapping_add(SIGNATURE_WORD as u64 * 8));
        if signature.ok() != Some([clock.signature()]) {
            return Err(io::Error::other(
                "it cannot attach shared memory, possibly in another IPC namespace",
            ));
        }
        open_memory(process)?.write_all_at(&page.to_ne_bytes(), address(process)? + self.stub)
    }

    /// Returns the address at which a thread's process has the shared page, if it has attached it.
    pub(super) fn page_of(&self, thread: Pid) -> io::Result<u64> {
        let base = address(thread)?;
        let [page, _, kernel_function] = Memory::of(thread).read_words(base + self.stub)?;
        let is_installed = kernel_function == base + self.kernel_clock_gettime;
        if is_installed && page != base + self.stub + STARTING_OFFSET {
            Ok(page)
        } else {
            Err(io::Error::other("its parent does not have it"))
        }
    }

    /// Returns whether a thread is executing its vDSO.
    pub(super) fn is_running(&self, stopped: &Stopped) -> io::Result<bool> {
        let base = address(stopped.thread)?;
        Ok((base..base + self.image.len() as u64).contains(&stopped.registers.rip))
    }
}

/// Returns the address of a thread's vDSO.
fn address(thread: Pid) -> io::Result<u64> {
    let vector = fs::read(format!("/proc/{thread}/auxv"))?;
    for [key, value] in vector.as_chunks::<8>().0.as_chunks::<2>().0 {
        if u64::from_ne_bytes(*key) == libc::AT_SYSINFO_EHDR {
            return Ok(u64::from_ne_bytes(*value));
        }
    }
    Err(io::Error::other("the kernel provides no vDSO"))
}

fn read_own() -> io::Result<Vec<u8>> {
    let (base, memory) = (address(getpid())?, Memory::of(getpid()));
    let mut image = vec![0; size_of::<Header>()];
    memory.read(base, &mut image)?;
    let header = Header::parse(&image[..]).map_err(io::Error::other)?;
    // The section headers are last.
    let section_headers =
        u64::from(header.e_shnum(LittleEndian)) * u64::from(header.e_shentsize(LittleEndian));
    image = vec![0; (header.e_shoff(LittleEndian) + section_headers) as usize];
    memory.read(base, &mut image)?;
    Ok(image)
}
